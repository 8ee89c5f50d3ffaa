using System.Globalization;
using System.Text.Json;
using ClusterActors.Actors.Backup.Rules;

namespace ClusterActors.Actors.Backup.Custody;

/// <summary>
/// The register of a retired store names no primary and has the member <c>retired</c>. Workers of every version ignore that
/// member, so a worker with the store's name starts afresh (rule B6), and its first change removes the mark.
/// </summary>
internal static class Retirement
{
    /// <summary>Returns the value that retires a store. It issues a number, so that no earlier primary can change it.</summary>
    public static string Mark(OriginRegister register) =>
        string.Create(CultureInfo.InvariantCulture, $$"""{"issued":{{register.Issue().Issued}},"active":null,"retired":true}""");

    /// <summary>Returns whether a register value, which <see cref="OriginRegister.Parse"/> accepts, is that of a retired store.</summary>
    public static bool IsMarked(string? text) =>
        text is not null && JsonElement.Parse(text).TryGetProperty("retired"u8, out var mark) && mark.ValueKind == JsonValueKind.True;
}
