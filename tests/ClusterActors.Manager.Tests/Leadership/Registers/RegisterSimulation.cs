using System.Globalization;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Tests.Leadership.Registers;

/// <summary>
/// Voters, holders that replace each other, and clients, in one thread and by chance: messages are lost, late and doubled, voters start again and lose their
/// registers, and holders go on that do not know yet that they are replaced.
/// </summary>
internal sealed class RegisterSimulation
{
    private sealed class Voter(string name, Ballot ballot)
    {
        public ManagerRun Self { get; set; } = new(name, "0");

        public Ballot Ballot { get; set; } = ballot;

        public RegisterReplica RegisterReplica { get; set; } = RegisterReplica.Empty;

        public RegisterReplica OnDisk { get; set; } = RegisterReplica.Empty;
    }

    private sealed class Client
    {
        public long Ticket { get; set; } = -1;

        public long AtLeast { get; set; }

        public int Name { get; set; }

        public RegisterRequest? Open { get; set; }

        /// <summary>The change that was not answered; he reads until he knows what became of it.</summary>
        public RegisterRequest? Doubtful { get; set; }

        public long[] Seen { get; } = new long[Names.Length];
    }

    private static readonly string[] Names = ["a", "b", "c"];
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private readonly Random _random;
    private readonly RegisterBend _bend;
    private readonly VoterSet _set;
    private readonly Voter[] _voters;
    private readonly Client[] _clients = [.. Enumerable.Range(0, 4).Select(_ => new Client())];
    private readonly RegisterJudge[] _judges = [.. Names.Select(_ => new RegisterJudge())];
    private readonly List<(long Epoch, int Voter, RegisterReplicaRequest Request)> _requests = [];
    private readonly List<(long Epoch, RegisterReplicaReply Reply)> _replies = [];
    private readonly Dictionary<long, RegisterLeaderState> _holders = [];
    private readonly double _loss;
    private TimeSpan _now;
    private long _epoch;
    private long _count;
    private string? _wrong;

    private RegisterSimulation(int seed, RegisterBend bend)
    {
        _random = new Random(seed);
        _bend = bend;
        _loss = _random.Next(3) * 0.1;
        _set = VoterSet.Create(Enumerable.Range(0, _random.Next(4) switch { 0 => 1, 1 => 5, _ => 3 }).Select(i => $"v{i}"), Lease);
        _voters = [.. _set.Voters.Select(name => new Voter(name, Ballot.Fresh(name, "i", _set) with { Admitted = true }))];
    }

    /// <summary>Answers that clients got; a run in which nobody is served proves nothing.</summary>
    public int Served { get; private set; }

    /// <summary>Runs one seed.</summary>
    /// <returns>What went wrong; null when nothing did. And how many were served.</returns>
    public static (string? Wrong, int Served) Run(int seed, RegisterBend bend)
    {
        var run = new RegisterSimulation(seed, bend);
        for (var step = 0; step < 1500 && run._wrong is null; step++)
            run.Step(mishaps: true);

        // Quiet returns, and everybody is served.
        run.Elect();
        foreach (var voter in run._voters)
            voter.Ballot = voter.Ballot with { Promised = run._epoch };
        var served = run.Served;
        for (var step = 0; step < 4000 && run._wrong is null && run.Served < served + 20; step++)
            run.Step(mishaps: false);
        return (run._wrong ?? (run.Served < served + 20 ? "nobody is served any more" : null), run.Served);
    }

    private void Step(bool mishaps)
    {
        _now += TimeSpan.FromMilliseconds(_random.Next(20));
        var what = _random.Next(1000);
        if (mishaps && what < 12)
            Elect();
        else if (mishaps && what < 20)
            Restart(_voters[_random.Next(_voters.Length)], wipe: _random.Next(2) == 0);
        else if (what < 40)
            Renew(_voters[_random.Next(_voters.Length)]);
        else if (what < 160)
            Tick();
        else if (what < 400)
            Ask(_clients[_random.Next(_clients.Length)], mishaps);
        else if (what < 700 && _requests.Count > 0)
            DeliverRequest(mishaps);
        else if (_replies.Count > 0)
            DeliverReply(mishaps);
    }

    /// <summary>Another one holds authority: a majority has promised it. The one before may not act any more, and does not know.</summary>
    private void Elect()
    {
        _epoch = Math.Max(_epoch, _voters.Max(voter => voter.Ballot.Promised)) + 1;
        foreach (var voter in _voters.OrderBy(_ => _random.Next()).Take(_set.Majority))
            Promise(voter, _epoch);
        Begin();
    }

    private void Begin() => Apply(_epoch, RegisterRules.StartReading(new ManagerRun($"h{_epoch}", "r"), _set, _epoch, _now));

    private void Renew(Voter voter) => Promise(voter, _epoch);

    private static void Promise(Voter voter, long epoch) =>
        voter.Ballot = voter.Ballot with { Promised = Math.Max(voter.Ballot.Promised, epoch) };

    private void Restart(Voter voter, bool wipe)
    {
        voter.Self = voter.Self with { Run = $"{++_count}" };
        voter.RegisterReplica = voter.OnDisk;

        // As many disks may be lost at a time as the others can bear.
        if (!wipe || _voters.Count(other => other == voter || other.OnDisk.Whole == 0) > _set.Voters.Length - _set.Majority)
            return;
        voter.RegisterReplica = _bend == RegisterBend.WipedVoterIsWhole ? RegisterReplica.Empty with { Whole = 1, WholeFor = _set.Id } : RegisterReplica.Empty;
        voter.OnDisk = voter.RegisterReplica;
    }

    private void Tick()
    {
        if (_holders.Count == 0)
            return;
        if (_bend == RegisterBend.BeginsTwice && _random.Next(50) == 0)
            Begin();
        var (epoch, holder) = _holders.ElementAt(_random.Next(_holders.Count));
        Apply(epoch, RegisterRules.Tick(holder, _now));
        if (epoch != _epoch && _random.Next(4) == 0)
            _holders.Remove(epoch);
    }

    private void DeliverRequest(bool mishaps)
    {
        var place = _random.Next(_requests.Count);
        var (epoch, at, request) = _requests[place];
        if (!mishaps || _random.Next(10) != 0)
            _requests.RemoveAt(place);
        if (mishaps && _random.NextDouble() < _loss)
            return;
        var voter = _voters[at];
        var (shelf, ballot) = (voter.RegisterReplica, voter.Ballot);
        if (_bend == RegisterBend.TakesFromAnyEpoch)
            (shelf, ballot) = (shelf with { Promised = request.Epoch }, ballot with { Promised = request.Epoch });
        var (next, reply) = RegisterReplicaRules.Handle(shelf, request, voter.Self, ballot);
        voter.OnDisk = _bend == RegisterBend.AnswersBeforeWriting ? voter.RegisterReplica : next;
        voter.RegisterReplica = next;
        if (reply is RegisterReplicaReply.Page page && _bend == RegisterBend.EpochsDoNotCount)
            reply = page with { Whole = Math.Min(page.Whole, 1), Registers = [.. page.Registers.Select(register => register with { Epoch = 1 })] };
        if (reply is not null)
            _replies.Add((epoch, reply));
    }

    private void DeliverReply(bool mishaps)
    {
        var place = _random.Next(_replies.Count);
        var (epoch, reply) = _replies[place];
        if (!mishaps || _random.Next(10) != 0)
            _replies.RemoveAt(place);
        if (_holders.TryGetValue(epoch, out var holder) && (!mishaps || _random.NextDouble() >= _loss))
            Apply(epoch, RegisterRules.HandleReply(holder, reply, _now));
    }

    private void Apply(long epoch, RegisterStep step)
    {
        _holders[epoch] = step.State;
        foreach (var effect in step.Effects)
        {
            if (effect is RegisterEffect.Send send)
                _requests.Add((epoch, _set.Voters.IndexOf(send.Voter), send.Request));
            else if (effect is RegisterEffect.Answer answer && (epoch == _epoch || _bend == RegisterBend.AnswersAfterItsEpoch))
                Answer(answer);
        }
    }

    private bool IsPending(long ticket) => _holders.GetValueOrDefault(_epoch) is { } leader
        && leader.Queues.Values.Any(queue => queue.InFlight?.Ticket == ticket || queue.Waiting.Any(pending => pending.Ticket == ticket));

    private void Ask(Client client, bool mishaps)
    {
        // Whoever waits gives up by chance.
        if (client.Open is { } open && (mishaps ? _random.Next(20) != 0 : IsPending(client.Ticket)))
            return;
        client.Doubtful ??= client.Open is { Value: not null } ? client.Open : null;
        client.Name = client.Doubtful is { } doubtful ? Array.IndexOf(Names, doubtful.Name) : _random.Next(Names.Length);
        client.AtLeast = _judges[client.Name].Newest;
        client.Ticket = ++_count;
        client.Open = new RegisterRequest(Names[client.Name]);
        if (client.Doubtful is null && _random.Next(3) != 0)
            client.Open = client.Open with { Revision = client.Seen[client.Name], Value = client.Ticket.ToString(CultureInfo.InvariantCulture) };

        // It may also be asked of one who holds authority no more, and does not know.
        var epoch = _bend == RegisterBend.AnswersAfterItsEpoch && _holders.Count > 0 ? _holders.Keys.ElementAt(_random.Next(_holders.Count)) : _epoch;
        if (_holders.TryGetValue(epoch, out var holder))
            Apply(epoch, RegisterRequests.HandleRequest(holder, new PendingRegister(client.Ticket, client.Open, _now), _now));
    }

    private void Answer(RegisterEffect.Answer answer)
    {
        if (Array.Find(_clients, client => client.Ticket == answer.Ticket) is not { Open: { } open } client)
            return;
        if (!RegisterReply.TryRead(answer.Reply, out var said, out _))
            return;
        Served++;
        client.Open = null;
        var judge = _judges[client.Name];
        _wrong ??= judge.Told(said!.Revision, said.Value, client.AtLeast);
        if (open.Value is not null && !said!.IsConflict && (said.Revision, said.Value) != (open.Revision + 1, open.Value))
            _wrong ??= $"{open} was answered {said}";
        client.Seen[client.Name] = said!.Revision;
        if (client.Doubtful is { } doubtful)
            judge.ReadAgain(doubtful.Value!, doubtful.Revision!.Value + 1);
        client.Doubtful = null;
    }
}
