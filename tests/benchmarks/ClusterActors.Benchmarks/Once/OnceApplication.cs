using System.Globalization;
using System.Text.Json;
using ClusterActors.Rooms;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;

namespace ClusterActors.Benchmarks.Once;

/// <summary>An instance of <see cref="OnceScenario"/>. Each line of its input names a step of <see cref="OnceLoad"/>, and it answers with numbers.</summary>
internal static class OnceApplication
{
    public const string Command = "once-instance";

    /// <summary>Begins each line of output that is an answer.</summary>
    public const string AnswerMark = "figures:";

    /// <summary>The argument that adds the projection of <see cref="ExistingRoom"/>.</summary>
    public const string ProjectExisting = "--existing=projected";

    public static async Task<int> RunAsync(string[] arguments)
    {
        var builder = WebApplication.CreateBuilder(arguments);
        builder.Logging.AddSimpleConsole(console => console.SingleLine = true);
        builder.Services.AddSingleton(_ => NpgsqlDataSource.Create(builder.Configuration["rows"]!)).AddSingleton<RowLags>().AddSingleton<OnceLoad>();
        builder.Services.AddClusterActors().AddRoom<PlainRoom>().AddRoom<GuardedRoom>().AddRoom<ExistingRoom>().AddRoomProjection<ProjectedRoom, TallyRows>();
        if (arguments.Contains(ProjectExisting))
            builder.Services.AddRoomProjection<ExistingRoom, TallyRows>();
        await using var app = builder.Build();
        await app.StartAsync();
        var load = app.Services.GetRequiredService<OnceLoad>();

        // The reader of the console blocks, and would hold a thread of the pool.
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
        {
            double[] figures = line.Split(' ') switch
            {
                ["rate", var kind, var seconds] => [await load.RateAsync(Enum.Parse<CallKind>(kind), Number(seconds))],
                ["pace", var perSecond, var seconds] => [await load.PaceAsync(Number(perSecond), Number(seconds))],
                ["lags"] => app.Services.GetRequiredService<RowLags>().Seconds,
                ["watch", var watchers] => [await load.WatchAsync(Number(watchers))],
                ["change", var isGuarded, var changes] => [await load.ChangeAsync(bool.Parse(isGuarded), Number(changes))],
                ["unwatch"] => [await load.UnwatchAsync()],
                ["keys", var keys] => await load.SaveWithKeysAsync(Number(keys)),
                ["recover"] => await load.RecoverAsync(),
                ["create", var rooms] => [await load.CreateAsync(Number(rooms))],
                _ => throw new InvalidOperationException($"The step \"{line}\" is unknown."),
            };
            Console.WriteLine($"{AnswerMark} {JsonSerializer.Serialize(figures)}");
        }

        return 0;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
