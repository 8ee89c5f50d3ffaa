using ClusterActors.TestSupport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ClusterActors.Rooms.Tests;

public class JobLogScopeSpecs
{
    private sealed class ScopeReader : ILoggerProvider, ISupportExternalScope
    {
        private IExternalScopeProvider? _scopes;

        public List<string> Read()
        {
            var found = new List<string>();
            _scopes!.ForEachScope((scope, values) => values.AddRange(((IEnumerable<KeyValuePair<string, object>>)scope!).Select(value => $"{value}")), found);
            return found;
        }

        public void SetScopeProvider(IExternalScopeProvider scopeProvider) => _scopes = scopeProvider;

        public ILogger CreateLogger(string categoryName) => NullLogger.Instance;

        public void Dispose()
        {
        }
    }

    [Fact]
    public async Task The_lines_of_a_job_have_its_room_and_its_name_as_a_scope()
    {
        using var reader = new ScopeReader();
        var seen = new TaskCompletionSource<List<string>>();
        var script = new Script();
        script.OnJob = async (_, _) =>
        {
            await Task.Yield();
            seen.SetResult(reader.Read());
        };
        await using var rooms = new RoomHarness(script: script, services: services => script.AddTo(services.AddLogging(log => log.AddProvider(reader))));

        await rooms.RunAsync(room => room.Jobs.Start("pack", new Work()));

        Assert.Equal(["[RoomType, script]", "[RoomId, a]", "[JobName, pack]"], (await seen.Task.WaitAsync(Eventually.Limit)).Take(3));
    }
}
