using System.Data.Common;
using System.Text;
using ClusterActors.Actors.Configuration;

namespace ClusterActors.Core.Configuration;

/// <summary>Section <c>postgreSql</c>: the database of a fleet whose instances have no disk.</summary>
/// <param name="ConnectionString">A secret, which must never be shown; empty without a database. Key <c>connectionString</c>.</param>
/// <param name="Schema">The name of the fleet's schema, without quotes. Key <c>schema</c>.</param>
/// <param name="MaxConnections">How many connections the node opens at most. Key <c>maxConnections</c>.</param>
internal sealed record PostgreSqlSettings(string ConnectionString, string Schema, int MaxConnections)
{
    /// <summary>Shown in place of a connection string.</summary>
    public const string Hidden = "(hidden)";

    // PostgreSQL truncates longer names, so two fleets could end up in one schema.
    private const int MaxSchemaBytes = 63;

    private static readonly Lazy<PostgreSqlSettings> Defaults = new(() => ConfigurationLoader.Load(file: null, []).Settings.PostgreSql);

    /// <summary>The values of <c>reference.hocon</c>, for settings that a program has built itself.</summary>
    public static PostgreSqlSettings Default => Defaults.Value;

    /// <summary>Whether the fleet runs on PostgreSQL.</summary>
    public bool IsOn => ConnectionString.Length > 0;

    public static PostgreSqlSettings Read(SettingsReader reader) => reader.Complete(new PostgreSqlSettings(
        reader.Text(
            "connectionString",
            "a connection string such as \"Host=db;Database=shop;Username=shop;Password=secret\", or empty",
            text => text.Length == 0 || HasHost(text)),
        reader.Text("schema", $"a name of 1 to {MaxSchemaBytes} bytes that does not start with pg_", IsSchema),
        reader.Integer("maxConnections", 4, 100)));

    /// <summary>Whether the value of a key may be a connection string, also if the key is misspelt or misplaced.</summary>
    public static bool IsSecret(string key) => key.Contains("connectionStr", StringComparison.OrdinalIgnoreCase)
        || (key.Contains("postgre", StringComparison.OrdinalIgnoreCase) && key.Split('.')[^1] is not ("schema" or "maxConnections"));

    public override string ToString() => IsOn ? $"PostgreSQL, schema {Schema}" : "no PostgreSQL";

    private static bool IsSchema(string name) =>
        Encoding.UTF8.GetByteCount(name) is >= 1 and <= MaxSchemaBytes && !name.Any(char.IsControl) && !name.StartsWith("pg_", StringComparison.Ordinal);

    private static bool HasHost(string text)
    {
        try
        {
            var keywords = new DbConnectionStringBuilder { ConnectionString = text };
            return keywords.ContainsKey("Host") || keywords.ContainsKey("Server");
        }
        catch (ArgumentException)
        {
            return false;
        }
    }
}
