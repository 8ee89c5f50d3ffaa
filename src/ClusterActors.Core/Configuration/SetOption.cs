using System.Collections.Immutable;
using ClusterActors.Core.Configuration.Hocon;

namespace ClusterActors.Core.Configuration;

/// <summary>The option <c>--set key=value</c>, or <c>--set key+=value</c> to append to a list.</summary>
internal static class SetOption
{
    private const string Allowed = "key=value, as in worker.threads=4";

    /// <summary>Applies the option to <paramref name="written"/>. An invalid option is recorded in the journal.</summary>
    public static HoconSection Apply(string option, HoconSection written, SettingsJournal journal)
    {
        var equals = option.IndexOf('=', StringComparison.Ordinal);
        var key = equals < 0 ? string.Empty : option[..equals].Trim();
        var origin = new HoconOrigin($"--set {SettingText.Short(PostgreSqlSettings.IsSecret(key) ? key : option)}", 0);
        var isAppended = key.EndsWith('+');
        var path = HoconParser.SplitPath(isAppended ? key[..^1] : key);
        if (path.Any(string.IsNullOrWhiteSpace))
        {
            journal.Refuse(string.Empty, new HoconScalar(option, origin), "it has no key before an equals sign", Allowed);
            return written;
        }

        var value = Value(option[(equals + 1)..].Trim(), origin);
        return written.With(FromRoot(path, written).AsSpan(), isAppended ? new HoconAppend(value, origin) : value);
    }

    // A top-level name is a variable of the file. If a setting has the same name, the setting wins.
    private static ImmutableArray<string> FromRoot(ImmutableArray<string> path, HoconSection written) =>
        path[0] is KnownKeys.Root or KnownKeys.Akka || (written.Members.ContainsKey(path[0]) && written.Find([KnownKeys.Root, path[0]]) is null)
            ? path
            : path.Insert(0, KnownKeys.Root);

    // The shell has already removed quotes, so anything but a list, a section or a quoted string is literal.
    private static HoconNode Value(string text, HoconOrigin origin)
    {
        if (text is not (['[', ..] or ['{', ..] or ['"', ..] or "null"))
        {
            return new HoconScalar(text, origin);
        }

        try
        {
            return HoconParser.ParseValue(text, origin);
        }
        catch (HoconSyntaxException)
        {
            // As in clustersServer=[::1]:9292, where the bracket opens an address.
            return new HoconScalar(text, origin);
        }
    }
}
