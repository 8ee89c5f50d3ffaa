using System.CommandLine;
using System.Globalization;
using ClusterActors.Client;
using ClusterActors.Node.Operator.Inventory;
using ClusterActors.Node.Run;
using ClusterActors.Protocol.Messages;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ClusterActors.Node.Operator;

/// <summary><c>status [--events N] [--watch]</c>: shows the servers, data that is not served, and recent events (actions 9 and 75).</summary>
internal static class StatusCommand
{
    public static Command Create(OperatorConsole console)
    {
        var watch = new Option<bool>("--watch", "-w") { Description = "Refresh every second until you press Ctrl-C." };
        var events = new Option<int>("--events")
        {
            Description = $"Also show the last N events (at most {FleetEvent.MaxEvents}), such as server state changes, commands and leader "
                + "changes. If the fleet has a secret, this needs at least the viewer secret.",
            HelpName = "N",
            CustomParser = result => WholeNumber.Parse(result, "--events", 0, FleetEvent.MaxEvents),
        };
        var command = new Command("status", "Show the state and load of every server.");
        _ = command.Runs(console, async call =>
        {
            await using var reader = new FleetReader(call) { ReadsApplication = true };
            var (json, newest) = (call.IsJson, call.Get(events));
            if (call.Get(watch))
                await new StatusWatch(reader, console, status => Table(status, console), Json) { Events = newest }.RunAsync(json, call.Cancellation);
            else
                await ShowAsync(reader, console, newest, json, call.Cancellation);
            return ExitCodes.Success;
        });
        command.Options.Add(events);
        command.Options.Add(watch);
        return command;
    }

    private static async Task ShowAsync(FleetReader reader, OperatorConsole console, int events, bool json, CancellationToken cancellation)
    {
        var status = await reader.ReadAsync(events, cancellation);
        if (json)
            console.WriteLine(Json(status));
        else
            console.Out.Write(Table(status, console));
    }

    private static string Json(FleetStatus status) => ReplyJson.Write(json =>
    {
        ReplyJson.WriteMembers(json, ReplyJson.Of(status.View, status.Health));
        if (status.Unserved is { Count: > 0 } unserved)
            json.WriteTexts("unserved"u8, unserved.Select(store => store.Name));
    });

    private static Rows Table(FleetStatus status, OperatorConsole console)
    {
        var view = status.View;
        List<IRenderable> parts = [StatusTable.Of(view, console.Out.Profile.Width, console.Out.Profile.Capabilities.Unicode, status.Data)];
        if (status.Unserved is { Count: > 0 } unserved)
            parts.AddRange(
                [Text.Empty, .. StoreNotes.Of(unserved, StoreNotes.WhyUnserved).Select(note => PlainText.Show($"NOT SERVED {note}", new Style(Color.Red)))]);

        // The headline already says that there is no leader.
        if (status.DataWarning is { } warning && !string.IsNullOrEmpty(view.Authority))
            parts.AddRange([Text.Empty, PlainText.Show(warning, new Style(PlainText.Warning))]);
        parts.AddRange([Text.Empty, Verdict(status.Health)]);
        if (view.Events.Count > 0)
            parts.AddRange([Text.Empty, .. EventLines.Of(view.Events, console.Time)]);
        return new Rows(parts);
    }

    private static Text Verdict(FleetHealth health)
    {
        if (health.Level == Severity.Info)
            return PlainText.Show("All is well", new Style(Color.Green));
        var others = health.Problems.Count(problem => problem.Level > Severity.Info) - 1;
        return PlainText.Show(
            $"{health.Level}: {health.Problems[0].Sentence}{(others > 0 ? $" (and {HumanUnits.Count(others)} more)" : "")}",
            new Style(health.Level == Severity.Error ? Color.Red : PlainText.Warning));
    }
}

/// <summary>Renders fleet events in local time, one per line, oldest first.</summary>
internal static class EventLines
{
    public static IEnumerable<IRenderable> Of(IReadOnlyList<FleetEvent> events, TimeProvider time) =>
        events.Select(happened => PlainText.Show(Line(happened, time), IsTrouble(happened.Kind) ? new Style(PlainText.Warning) : Style.Plain));

    /// <summary>
    /// <c>11:34:02 worker-1 executed add-workers 2: 2 -> 4, by alice@ops-1 (10.0.0.7)</c>. Adds the date unless it is today.
    /// </summary>
    public static string Line(FleetEvent happened, TimeProvider time)
    {
        var at = TimeZoneInfo.ConvertTime(happened.At, time.LocalTimeZone);
        var clock = at.ToString(at.Date == time.GetLocalNow().Date ? "HH:mm:ss" : "yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture);
        return $"{clock}  {happened.Text.TrimEnd('.')}{(happened.By is { } by ? $", by {by}" : "")}";
    }

    private static bool IsTrouble(FleetEventKind kind) => kind is FleetEventKind.Late or FleetEventKind.Unreachable or FleetEventKind.Gone
        or FleetEventKind.NoAuthority or FleetEventKind.Refused or FleetEventKind.Degraded or FleetEventKind.Broken;
}

/// <summary>
/// Shows the view repeatedly until cancelled: in place on a terminal, otherwise one after another. Retries while the manager is
/// unreachable.
/// </summary>
internal sealed class StatusWatch(FleetReader reader, OperatorConsole console, Func<FleetStatus, IRenderable> render, Func<FleetStatus, string> toJson)
{
    /// <summary>The number of recent events to request.</summary>
    public int Events { get; init; }

    /// <summary>Watches until cancelled, and then returns normally. With JSON output, errors go to standard error.</summary>
    public Task RunAsync(bool json, CancellationToken cancellation)
    {
        if (json)
            return LoopAsync(ShowJson, cancellation);
        if (console.Out.Profile.Capabilities.Ansi)
            return console.Out.Live(Text.Empty).StartAsync(live => LoopAsync((_, state) => live.UpdateTarget(Frame(state)), cancellation));
        return LoopAsync(ShowBelow, cancellation);
    }

    private async Task LoopAsync(Action<WatchState, WatchState> show, CancellationToken cancellation)
    {
        var state = new WatchState();
        try
        {
            while (true)
            {
                var before = state;
                state = await PollAsync(before, cancellation);
                show(before, state);
                await console.PauseAsync(console.WatchInterval, cancellation);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Ctrl-C ends a watch normally.
        }
        catch (OutputClosedException)
        {
            // So does a closed pipe, as with | head.
        }
    }

    private async Task<WatchState> PollAsync(WatchState state, CancellationToken cancellation)
    {
        try
        {
            return WatchState.Seen(await reader.ReadAsync(Events, cancellation), console.Time.GetLocalNow());
        }
        catch (FleetException failure)
        {
            return state.Lost(failure.Message, console.Time.GetLocalNow());
        }
    }

    private Rows Frame(WatchState state)
    {
        var parts = new List<IRenderable>();
        if (state.Notice is { } notice)
            parts.Add(PlainText.Show(notice, new Style(Color.Red)));
        if (state.View is { } view)
            parts.Add(render(view));
        return new Rows(parts);
    }

    private void ShowBelow(WatchState before, WatchState state)
    {
        // Without redrawing, print the notice once per outage.
        if (state.LostSince is null || before.LostSince is null)
            console.Out.Write(new Rows(Frame(state), Text.Empty));
    }

    private void ShowJson(WatchState before, WatchState state)
    {
        if (state.LostSince is null)
            console.WriteLine(toJson(state.View!));
        else if (before.LostSince is null)
            console.WriteError($"{state.Reason} Retrying.");
    }
}

/// <summary>The state of <c>status --watch</c>.</summary>
internal sealed record WatchState
{
    /// <summary>The latest view, or null before the first.</summary>
    public FleetStatus? View { get; private init; }

    /// <summary>The local time at which the view arrived.</summary>
    public DateTimeOffset SeenAt { get; private init; }

    /// <summary>The local time at which the current outage began, or null.</summary>
    public DateTimeOffset? LostSince { get; private init; }

    /// <summary>Why the last request failed.</summary>
    public string? Reason { get; private init; }

    public static WatchState Seen(FleetStatus view, DateTimeOffset now) => new() { View = view, SeenAt = now };

    public WatchState Lost(string reason, DateTimeOffset now) => this with { LostSince = LostSince ?? now, Reason = reason };

    /// <summary>The notice to show during an outage, or null.</summary>
    public string? Notice => LostSince is { } since
        ? $"Not reachable since {Clock(since)}, retrying. {Reason}" + (View is null ? "" : $" Last view, from {Clock(SeenAt)}:")
        : null;

    private static string Clock(DateTimeOffset time) => time.ToString("HH:mm:ss", CultureInfo.InvariantCulture);
}
