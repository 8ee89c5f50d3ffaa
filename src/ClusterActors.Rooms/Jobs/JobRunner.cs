using System.Collections.Frozen;
using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using ClusterActors.Actors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Hosting;
using ClusterActors.Rooms.Json;
using ClusterActors.Rooms.Requests;
using ClusterActors.Rooms.Storage;
using ClusterActors.Rooms.Types;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Runs the attempts of a worker's jobs, up to <see cref="RoomOptions.MaxRunningJobs"/> at a time. Thread-safe.</summary>
/// <remarks>An attempt begins and ends with a request to its room. Both are therefore durable, and in order with the room's calls.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no handle, and a job that ignores its cancellation still releases it.")]
internal sealed class JobRunner
{
    private const int MaxErrorLength = 2000;

    private static readonly TimeSpan UnknownDelay = TimeSpan.FromMinutes(1);

    private readonly RoomRuntime _runtime;
    private readonly FrozenDictionary<string, JobClass> _byName;
    private readonly FrozenDictionary<Type, (string Name, JsonCarrier Carrier)> _byInput;
    private readonly SemaphoreSlim _slots;
    private int _waiting;

    public JobRunner(RoomRuntime runtime, IEnumerable<JobClass> classes)
    {
        _runtime = runtime;
        _slots = new SemaphoreSlim(runtime.Options.MaxRunningJobs);
        _byName = classes.ToFrozenDictionary(job => job.Name, StringComparer.Ordinal);
        _byInput = _byName.Values.ToFrozenDictionary(job => job.Input, job => (job.Name, new JsonCarrier(runtime.Json, job.Input, "input")));
    }

    public int Running => _runtime.Options.MaxRunningJobs - _slots.CurrentCount;

    /// <summary>The jobs that wait because too many are running.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    private RoomMonitor Monitor => _runtime.Monitor!;

    /// <summary>Returns the stored name and the JSON of an input.</summary>
    public (string Type, byte[] Json) Serialize(object input) => _byInput.TryGetValue(input.GetType(), out var known)
        ? (known.Name, known.Carrier.Write(input, _runtime.Options.MaxCallBytes))
        : throw new InvalidOperationException(
            $"No registered job takes {input.GetType().Name}. Implement IRoomJob<{input.GetType().Name}>, "
            + "and call services.AddRoomJob for it on every worker.");

    /// <summary>Runs the next attempt of a job, and tells its room how it has ended. It throws only if it is cancelled.</summary>
    public async Task RunAsync(RoomType type, string id, string name, Job job, CancellationToken cancel)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        if (!_byName.TryGetValue(job.Type, out var known))
        {
            Monitor.Failed(type, id, "job", $"The job {name} waits, because no job on this worker takes {job.Type}. Call AddRoomJob for it on every worker.");
            await Task.Delay(UnknownDelay, TimeProvider.System, cancel).ConfigureAwait(false);
            return;
        }

        Interlocked.Increment(ref _waiting);
        var slot = _slots.WaitAsync(cancel);
        await slot.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _waiting);
        await slot.ConfigureAwait(false);
        Exception? failure;
        int attempt;
        try
        {
            attempt = await NotifyAsync<int>(type, id, new BeginJobRequest(job.Run), cancel).ConfigureAwait(false);
            if (attempt == 0)
                return;
            var context = new RoomJobContext(new RoomRef(_runtime, type, id) { Attempt = new JobAttempt(job.Run, attempt) }, name, attempt);
            failure = await RunAttemptAsync(type, known, job, context, cancel).ConfigureAwait(false);
        }
        finally
        {
            _slots.Release();
        }

        // A job can return early because it was cancelled, so that does not complete it.
        cancel.ThrowIfCancellationRequested();
        if (failure is not null)
            Monitor.JobFailed(type, id, name, failure, isLast: job.Failures + 1 >= _runtime.Options.MaxJobFailures);
        var ended = new JobAttempt(job.Run, attempt);
        RequestBody outcome = failure is null ? new CompleteJobRequest(ended) : new FailJobRequest(ended, Describe(failure));
        await NotifyAsync<NoReply>(type, id, outcome, cancel).ConfigureAwait(false);
    }

    private static string Describe(Exception failure)
    {
        var error = $"{failure.GetType().Name}: {failure.Message}";
        return string.Concat(error[..Math.Min(error.Length, MaxErrorLength)].EnumerateRunes());
    }

    private async Task<Exception?> RunAttemptAsync(RoomType type, JobClass known, Job job, RoomJobContext context, CancellationToken cancel)
    {
        using var activity = RoomMonitor.StartActivity(type.Name, context, job.TraceParent);
        try
        {
            var scope = _runtime.Services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false))
                await known.RunAsync(scope.ServiceProvider, _byInput[known.Input].Carrier.Read(job.Input, out _), context, cancel).ConfigureAwait(false);
            return null;
        }
        catch (Exception failure)
        {
            if (!cancel.IsCancellationRequested)
                activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
            return failure;
        }
    }

    /// <summary>Sends a request until the room has handled it. It returns the default if the job has ended meanwhile.</summary>
    private async Task<TReply?> NotifyAsync<TReply>(RoomType type, string id, RequestBody body, CancellationToken cancel)
    {
        for (var failures = 0; ; failures++)
        {
            try
            {
                return await _runtime.AskAsync<TReply>(new RoomKey(type.Name, id), body, cancel).ConfigureAwait(false);
            }
            catch (RoomException failure) when (failure.Code == Job.EndedCode)
            {
                return default;
            }
            catch (RoomException failure)
            {
                Monitor.Failed(type, id, "job", $"{failure.Message} It is tried again.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(RoomRecord.RetryDelay(failures)), TimeProvider.System, cancel).ConfigureAwait(false);
        }
    }
}
