using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Tests;

/// <summary>A mutable state, so that tests can change it in place.</summary>
public sealed class Tally
{
    public int Count { get; set; }

    public string Text { get; set; } = "";
}

public sealed record Increment : IRoomCall<int>;

public sealed record Count : IRoomCall<int>;

/// <summary>Runs the step of the <see cref="Script"/> that has this name.</summary>
public sealed record Run(string Step, string Padding = "") : IRoomCall<string>;

/// <summary>Like <see cref="Run"/>, without a reply.</summary>
public sealed record RunOneWay(string Step) : IRoomCall;

/// <summary>Like <see cref="Run"/>, as a query.</summary>
public sealed record RunQuery(string Step) : IRoomQuery<string>;

/// <summary>The input of a <see cref="ScriptJob"/>.</summary>
public sealed record Work(string Text = "");

/// <summary>Runs <see cref="Script.OnJob"/>.</summary>
public sealed class ScriptJob(Script script) : IRoomJob<Work>
{
    public Task RunAsync(Work input, RoomJobContext job, CancellationToken cancel)
    {
        script.Events.Enqueue($"job {job.Name} {job.Attempt}");
        return script.OnJob(job, cancel);
    }
}

/// <summary>The code that a test wants to run inside a <see cref="ScriptRoom"/>, and what has happened there.</summary>
public sealed class Script
{
    private readonly ConcurrentDictionary<string, Func<ScriptRoom, CancellationToken, Task<string>>> _steps = new();

    public ConcurrentQueue<string> Events { get; } = new();

    public Func<ScriptRoom, Task> OnStart { get; set; } = _ => Task.CompletedTask;

    public Action<ScriptRoom, string> OnDue { get; set; } = (room, _) => room.Add();

    public Func<string, CancellationToken, Task> BeforeDue { get; set; } = (_, _) => Task.CompletedTask;

    public Action OnDispose { get; set; } = () => { };

    public Func<ScriptRoom, string?, Tally> OnView { get; set; } = (room, _) => room.State;

    public Func<RoomJobContext, CancellationToken, Task> OnJob { get; set; } = (_, _) => Task.CompletedTask;

    public Action<ScriptRoom> OnJobFailed { get; set; } = _ => { };

    /// <summary>Registers the room and the job that run this script.</summary>
    public void AddTo(IServiceCollection services) => services.AddSingleton(this).AddRoom<ScriptRoom>().AddRoomJob<ScriptJob>();

    public int CountOf(string what) => Events.Count(each => each == what);

    public Run Step(Func<ScriptRoom, CancellationToken, Task<string>> step)
    {
        var name = Guid.NewGuid().ToString();
        _steps[name] = step;
        return new Run(name);
    }

    public Run Step(Action<ScriptRoom> step) => Step((room, _) =>
    {
        step(room);
        return Task.FromResult("");
    });

    public Task<string> RunAsync(string step, ScriptRoom room, CancellationToken cancel) => _steps[step](room, cancel);
}

/// <summary>A counter that also opens its protected members to a <see cref="Script"/>.</summary>
[Room("script")]
public sealed class ScriptRoom(Script script, IRooms rooms)
    : Room<Tally>, IRoomView<Tally>, IDisposable
{
    public new Tally State => base.State;

    public new IRoomAlarms Alarms => base.Alarms;

    public new IRoomTimers Timers => base.Timers;

    public new DateTimeOffset Now => base.Now;

    public new IRoomHistory History => base.History;

    public new IRoomJobs Jobs => base.Jobs;

    public Tally View(string? viewer) => script.OnView(this, viewer);

    public IRoomRef Other(string id) => rooms.Get<ScriptRoom>(id);

    public new void Save(Tally state) => base.Save(state);

    public new void Publish(string text) => base.Publish(text);

    public new void Publish<T>(T value) => base.Publish(value);

    public new void PublishText(string text) => base.PublishText(text);

    public void Send(string id, Run call) => Send<ScriptRoom>(id, new RunOneWay(call.Step));

    public new void Delete() => base.Delete();

    public int Add()
    {
        Save(new Tally { Count = State.Count + 1 });
        return State.Count;
    }

    public ValueTask<int> HandleAsync(Increment call, CancellationToken cancel)
    {
        script.Events.Enqueue("increment");
        return new(Add());
    }

    public ValueTask<int> HandleAsync(Count call, CancellationToken cancel) => new(State.Count);

    public ValueTask<string> HandleAsync(Run call, CancellationToken cancel) => new(script.RunAsync(call.Step, this, cancel));

    public Task HandleAsync(RunOneWay call, CancellationToken cancel) => script.RunAsync(call.Step, this, cancel);

    public Task<string> HandleAsync(RunQuery call, CancellationToken cancel) => script.RunAsync(call.Step, this, cancel);

    public void Dispose()
    {
        script.Events.Enqueue("dispose");
        script.OnDispose();
    }

    protected override Tally Initial() => new();

    protected override ValueTask OnStartAsync(CancellationToken cancel)
    {
        script.Events.Enqueue("start");
        return new(script.OnStart(this));
    }

    protected override ValueTask OnAlarmAsync(string name, CancellationToken cancel) => OnDueAsync($"alarm {name}", cancel);

    protected override ValueTask OnTimerAsync(string name, CancellationToken cancel) => OnDueAsync($"timer {name}", cancel);

    protected override ValueTask OnJobFailedAsync(string name, string error, CancellationToken cancel)
    {
        script.Events.Enqueue($"failed {name}: {error}");
        script.OnJobFailed(this);
        return default;
    }

    private async ValueTask OnDueAsync(string what, CancellationToken cancel)
    {
        script.Events.Enqueue(what);
        await script.BeforeDue(what, cancel);
        script.OnDue(this, what);
    }
}
