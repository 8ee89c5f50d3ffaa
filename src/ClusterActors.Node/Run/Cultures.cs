using System.Globalization;
using System.Runtime.InteropServices;

namespace ClusterActors.Node.Run;

/// <summary>
/// Gives handlers the system's cultures. .NET ends a process that needs cultures and has no ICU, so the program is built in
/// invariant mode and leaves that mode only where ICU is installed.
/// </summary>
internal static class Cultures
{
    private const string InvariantVariable = "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT";

    // The versions of ICU that .NET 11 searches for.
    private const int OldestIcu = 60;
    private const int NewestIcu = 90;

    /// <summary>Whether the process has cultures other than the invariant one. Without them, text is ordered by code point.</summary>
    public static bool AreAvailable => CultureInfo.InvariantCulture.CompareInfo.Compare("a", "B") < 0;

    /// <summary>Enables cultures if the arguments run a node. Call it before anything else: .NET fixes the mode when a culture is first used.</summary>
    public static void EnableFor(string[] args)
    {
        // Operator commands run no handler, and start faster without ICU.
        var runsNode = args is [] or ["run", ..] or [['-', ..], ..];
        if (runsNode && !IsSwitchedOff() && HasIcu())
        {
            AppContext.SetSwitch("System.Globalization.Invariant", false);
            AppContext.SetSwitch("System.Globalization.PredefinedCulturesOnly", false);
        }

        // Neither the node nor a handler formats or parses differently because of the machine's language.
        CultureInfo.DefaultThreadCurrentCulture = CultureInfo.DefaultThreadCurrentUICulture = CultureInfo.InvariantCulture;
    }

    private static bool IsSwitchedOff() =>
        Environment.GetEnvironmentVariable(InvariantVariable) is { } value && (value == "1" || (bool.TryParse(value, out var isOn) && isOn));

    private static bool HasIcu()
    {
        if (OperatingSystem.IsWindows() || OperatingSystem.IsMacOS())
            return true;
        for (var version = NewestIcu; version >= OldestIcu; version--)
        {
            if (NativeLibrary.TryLoad("libicuuc.so." + version, out _) && NativeLibrary.TryLoad("libicui18n.so." + version, out _))
                return true;
        }

        return false;
    }
}
