using System.Diagnostics.Metrics;
using System.Globalization;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using static System.FormattableString;

namespace ClusterActors.Benchmarks.Jobs;

/// <summary>
/// A web application whose jobs only sleep. A line of its input with a positive number starts that many rooms with one job each.
/// It answers every line with the numbers of its running and waiting jobs.
/// </summary>
internal static class WaitingJobsApplication
{
    internal sealed record Sleep : IRoomCall;

    [Room("sleeper")]
    internal sealed class SleeperRoom : Room<bool>
    {
        public void Handle(Sleep call) => Jobs.Start("sleep", call);

        protected override bool Initial() => false;
    }

    internal sealed class SleepJob : IRoomJob<Sleep>
    {
        public Task RunAsync(Sleep input, RoomJobContext job, CancellationToken cancel) => Task.Delay(Timeout.Infinite, cancel);
    }

    public const string Command = "waiting-jobs-instance";

    /// <summary>Begins each line of output that is an answer.</summary>
    public const string AnswerMark = "jobs:";

    public static async Task<int> RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder(arguments);
        builder.Logging.AddSimpleConsole(console => console.SingleLine = true);
        builder.Services.AddClusterActors().AddRoom<SleeperRoom>().AddRoomJob<SleepJob>();
        if (builder.Configuration["postgresql"] is { } database)
            builder.Services.AddClusterActorsPostgreSql(database);
        await using var app = builder.Build();
        await app.StartAsync();
        var rooms = app.Services.GetRequiredService<IRooms>();

        // The reader of the console blocks, and would hold a thread of the pool.
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
        {
            await Parallel.ForAsync(0, int.Parse(line, CultureInfo.InvariantCulture), new ParallelOptions { MaxDegreeOfParallelism = 64 }, StartAsync);
            Console.WriteLine(Invariant($"{AnswerMark} {Read("clusteractors.rooms.jobs.running")} {Read("clusteractors.rooms.jobs.waiting")}"));
        }

        return 0;

        async ValueTask StartAsync(int index, CancellationToken cancel) => await rooms.Get<SleeperRoom>(Invariant($"{index}")).CallAsync(new Sleep(), cancel);
    }

    private static int Read(string metric)
    {
        var value = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == metric)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<int>((_, measured, _, _) => value = measured);
        listener.Start();
        listener.RecordObservableInstruments();
        return value;
    }
}
