using ClusterActors.Rooms.Records;

namespace ClusterActors.Rooms.Jobs;

/// <summary>Keeps apart the jobs that were running when a process ended, so that the next crash shows which of them is to blame. Thread-safe.</summary>
/// <remarks>
/// A suspect stays inside until its attempt has ended or has outlasted its probation. The least suspect ones enter first.
/// After one or two crashes in a row, all suspects run together. After three, eight run at a time, and after four or five, only one.
/// The sixth crash gives the job up. <see cref="Job.Crashed"/> sets the pauses and the probation.
/// </remarks>
internal sealed class SuspectGate
{
    private sealed class Suspect(SuspectGate gate, int maxCompany) : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        public int MaxCompany => maxCompany;

        public void Dispose() => gate.Remove(this);
    }

    private readonly Lock _lock = new();
    private readonly List<Suspect> _waiting = [];
    private readonly List<Suspect> _inside = [];

    /// <summary>Waits until a suspect may run. Dispose of the result, once or more, to let others in.</summary>
    /// <param name="maxCompany">The job's <see cref="Job.MaxCompany"/>.</param>
    /// <param name="cancel">Stops waiting.</param>
    public async Task<IDisposable> EnterAsync(int maxCompany, CancellationToken cancel)
    {
        var suspect = new Suspect(this, maxCompany);
        lock (_lock)
        {
            _waiting.Insert(_waiting.FindLastIndex(other => other.MaxCompany >= maxCompany) + 1, suspect);
            Admit();
        }

        try
        {
            await suspect.Task.WaitAsync(cancel).ConfigureAwait(false);
            return suspect;
        }
        catch (OperationCanceledException)
        {
            suspect.Dispose();
            throw;
        }
    }

    private void Remove(Suspect suspect)
    {
        lock (_lock)
        {
            if (_inside.Remove(suspect) || _waiting.Remove(suspect))
                Admit();
        }
    }

    private void Admit()
    {
        while (_waiting is [var next, ..] && _inside.Count < next.MaxCompany && _inside.TrueForAll(other => _inside.Count < other.MaxCompany))
        {
            _waiting.RemoveAt(0);
            _inside.Add(next);
            next.SetResult();
        }
    }
}
