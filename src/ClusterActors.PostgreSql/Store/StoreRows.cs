using ClusterActors.Protocol.Data;
using Npgsql;

namespace ClusterActors.PostgreSql.Store;

/// <summary>Converts between the columns of the fleet store and the values of its API.</summary>
internal static class StoreRows
{
    /// <summary>The SQL condition for a row that has not expired.</summary>
    public const string IsCurrent = "(expires_at IS NULL OR expires_at > now())";

    /// <summary>The SQL for a row's expiry in Unix milliseconds, or 0.</summary>
    public const string Expiry = "coalesce(floor(extract(epoch FROM expires_at) * 1000), 0)::bigint";

    // A version in the database is a time in microseconds. With the seconds in front, it is greater than those of an embedded store.
    private const long PerSecond = 1_000_000;

    /// <summary>Returns the SQL for the store's last version, in a query that calls <c>clusteractors_store_clock</c> <c>clock</c>.</summary>
    public static string LastVersion(string schema) =>
        $"coalesce((SELECT version FROM {schema}.clusteractors_store_changes WHERE version > clock.version ORDER BY version DESC LIMIT 1), clock.version)";

    public static EntryVersion ToVersion(long column) => new(column / PerSecond, 0, column % PerSecond);

    /// <summary>Returns the column's value for a version, or -1 if no entry can have it.</summary>
    public static long ToColumn(EntryVersion version) =>
        version is { Ownership: > 0 and < long.MaxValue / PerSecond, Start: 0, Sequence: >= 0 and < PerSecond }
            ? (version.Ownership * PerSecond) + version.Sequence
            : -1;

    public static NpgsqlParameter<T> Value<T>(T value) => new() { TypedValue = value };

    /// <summary>Describes a failure of the database for a log or a caller, without a final period.</summary>
    public static string Describe(Exception failure) => failure switch
    {
        TimeoutException or OperationCanceledException or { InnerException: TimeoutException } => "the server does not answer",
        PostgresException error => $"{error.MessageText} ({error.SqlState})",
        NpgsqlException { InnerException: { } cause } => $"{failure.Message}: {cause.Message.TrimEnd('.')}",
        _ => failure.Message.TrimEnd('.'),
    };
}
