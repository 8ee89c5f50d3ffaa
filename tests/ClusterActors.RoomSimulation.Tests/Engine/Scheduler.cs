namespace ClusterActors.RoomSimulation.Tests.Engine;

/// <summary>Runs the steps of all machines in virtual time. The seed orders the steps that are due in the same millisecond.</summary>
/// <remarks>
/// A step is a message to an actor, the start of a turn, a timer, or the arrival of something that was sent. The continuations that a step
/// queues to the thread pool belong to it: the pool has one thread, and the next step waits until the pool is empty.
/// </remarks>
internal sealed class Scheduler(Dice dice) : IThreadPoolWorkItem
{
    private readonly record struct Step(Machine? Machine, Action Run, Func<bool>? IsStale);

    private const int OrderBits = 20;
    private const int MaxStepsPerMillisecond = 200_000;

    private readonly PriorityQueue<Step, long> _steps = new();
    private readonly List<(long AtStep, Action<Machine> Run)> _interruptions = [];
    private readonly TaskCompletionSource _ended = new();
    private long _stepsWhenTimeMoved;
    private bool _isStopped;

    /// <summary>The true time in milliseconds since the start of the run.</summary>
    public long Now { get; private set; }

    /// <summary>How many steps have begun. It orders the events of one millisecond.</summary>
    public long Steps { get; private set; }

    /// <summary>The first guarantee that the run has broken.</summary>
    public string? Violation { get; private set; }

    /// <summary>Schedules a step.</summary>
    /// <param name="delay">The time from now.</param>
    /// <param name="machine">The machine that runs it; <see langword="null"/> for the store, a page or a person.</param>
    /// <param name="run">The step.</param>
    /// <param name="isStale">Tells whether the step is no longer wanted when its time comes.</param>
    public void After(long delay, Machine? machine, Action run, Func<bool>? isStale = null) => Add(Now + delay, new Step(machine, run, isStale));

    public Task DelayAsync(long delay)
    {
        var elapsed = new TaskCompletionSource();
        After(delay, machine: null, elapsed.SetResult);
        return elapsed.Task;
    }

    /// <summary>Acts on whichever machine is about to run a step after some more steps. Faults then strike in the middle of work.</summary>
    public void Interrupt(int afterSteps, Action<Machine> run) => _interruptions.Add((Steps + afterSteps, run));

    /// <summary>Runs an activity in the background. An exception in it fails the run.</summary>
    public async void Spawn(Func<Task> activity)
    {
        try
        {
            await activity();
        }
        catch (Exception failure)
        {
            Fail($"An exception has escaped: {failure}");
        }
    }

    /// <summary>Runs steps until <see cref="Stop"/> or <see cref="Fail"/>. Call it on the pool's thread.</summary>
    public Task RunAsync()
    {
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        return _ended.Task;
    }

    public void Stop() => _isStopped = true;

    public void Fail(string violation)
    {
        if (!_isStopped)
            Violation = violation;
        _isStopped = true;
    }

    // Each step is a work item of its own, so that the pool resets the execution context in between.
    void IThreadPoolWorkItem.Execute()
    {
        if (ThreadPool.PendingWorkItemCount == 0)
        {
            if (_isStopped)
            {
                _ended.SetResult();
                return;
            }

            RunStep();
        }

        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
    }

    private void Add(long due, Step step) => _steps.Enqueue(step, (due << OrderBits) | (long)(dice.Next() >> (64 - OrderBits)));

    private void RunStep()
    {
        while (_steps.TryDequeue(out var step, out var position))
        {
            if (step.Machine is { IsDead: true } || step.IsStale?.Invoke() == true)
                continue;
            MoveTo(position >> OrderBits);
            if (step.Machine?.FrozenUntil > Now)
            {
                Add(step.Machine.FrozenUntil, step);
                continue;
            }

            if (step.Machine is { } machine && TakeInterruption() is { } interruption)
            {
                Add(Now, step);
                step = new Step(Machine: null, () => interruption(machine), IsStale: null);
            }

            Run(step);
            return;
        }

        Fail("Nothing is left to do, and the run has not ended.");
    }

    private void MoveTo(long time)
    {
        if (time > Now)
            _stepsWhenTimeMoved = Steps;
        Now = time;
    }

    private Action<Machine>? TakeInterruption()
    {
        for (var index = 0; index < _interruptions.Count; index++)
        {
            if (_interruptions[index] is var (atStep, run) && atStep <= Steps)
            {
                _interruptions.RemoveAt(index);
                return run;
            }
        }

        return null;
    }

    private void Run(Step step)
    {
        try
        {
            if (++Steps - _stepsWhenTimeMoved > MaxStepsPerMillisecond)
                Fail("An instance is busy without end.");
            step.Run();
        }
        catch (Exception failure)
        {
            Fail($"A step has thrown: {failure}");
        }
    }
}
