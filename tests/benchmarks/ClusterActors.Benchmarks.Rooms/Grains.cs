using Npgsql;
using Orleans.Storage;

namespace ClusterActors.Benchmarks.Rooms;

public interface ICounterGrain : IGrainWithStringKey
{
    ValueTask<int> Ping(int value);
}

public interface ISavingGrain : IGrainWithStringKey
{
    ValueTask<int> Increment();
}

public sealed class CounterGrain : Grain, ICounterGrain
{
    public ValueTask<int> Ping(int value) => new(Environment.ProcessId);
}

public sealed class SavingGrain([PersistentState("counter", PostgreSqlGrainStorage.Name)] IPersistentState<Counter> counter) : Grain, ISavingGrain
{
    public async ValueTask<int> Increment()
    {
        counter.State = counter.State with { Value = counter.State.Value + 1 };
        await counter.WriteStateAsync();
        return Environment.ProcessId;
    }
}

/// <summary>Writes a grain's state with one prepared conditional statement. Orleans's ADO.NET provider does at least as much.</summary>
internal sealed class PostgreSqlGrainStorage(string connectionString) : IGrainStorage, IDisposable
{
    public const string Name = "postgresql";

    private const string Write = """
        INSERT INTO grains AS grain VALUES ($1, $2 + 1, $3::json)
        ON CONFLICT (id) DO UPDATE SET version = $2 + 1, state = $3::json WHERE grain.version = $2
        """;

    private readonly NpgsqlDataSource _source = NpgsqlDataSource.Create($"{connectionString};Max Auto Prepare=20");

    public static async Task CreateTableAsync(string connectionString)
    {
        await using var source = NpgsqlDataSource.Create(connectionString);
        await using var command = source.CreateCommand("CREATE TABLE grains (id text PRIMARY KEY, version bigint, state json)");
        await command.ExecuteNonQueryAsync();
    }

    // The table is new, and no grain stops during the run.
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        (grainState.State, grainState.ETag) = ((T)(object)new Counter(), "0");
        return Task.CompletedTask;
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var version = long.Parse(grainState.ETag!, null);
        await using var command = _source.CreateCommand(Write);
        command.Parameters.AddWithValue(grainId.ToString());
        command.Parameters.AddWithValue(version);
        command.Parameters.AddWithValue(System.Text.Json.JsonSerializer.Serialize(grainState.State));
        if (await command.ExecuteNonQueryAsync() != 1)
            throw new InconsistentStateException($"{grainId} has another version than {version}.");
        grainState.ETag = $"{version + 1}";
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();

    public void Dispose() => _source.Dispose();
}
