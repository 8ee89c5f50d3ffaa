using System.Buffers;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Manager.Links;
using ClusterActors.Protocol.Messages;
using FsCheck.Xunit;

namespace ClusterActors.Manager.Tests.Links;

public class LeadershipMessageWriterSpecs
{
    [Fact]
    public void Every_message_matches_its_golden_example()
    {
        foreach (var (message, action, values) in AuthorityExamples.Golden)
        {
            var note = LeadershipMessageWriter.Write(message);
            Assert.Equal((action, values), (note.Action, AuthorityExamples.Show(note)));
        }
    }

    [Fact]
    public void Every_peer_status_matches_its_golden_example()
    {
        foreach (var (standing, values) in AuthorityExamples.Standings)
        {
            var note = LeadershipMessageWriter.Write(standing);
            Assert.Equal((69, values), (note.Action, AuthorityExamples.Show(note)));
        }
    }

    [Fact]
    public void Every_kind_of_message_is_among_the_examples()
    {
        var kinds = typeof(LeadershipMessage).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(LeadershipMessage)) && !type.IsAbstract);

        Assert.Equal(
            kinds.Where(kind => kind != typeof(WorkerRequest.Command)).Select(kind => kind.FullName).Order(),
            AuthorityExamples.Golden.Select(example => example.Message.GetType().FullName).Distinct().Order());
    }

    [Fact]
    public void Writing_a_command_as_a_leadership_message_throws() =>
        Assert.Throws<ArgumentException>(() => LeadershipMessageWriter.Write(new WorkerRequest.Command(default, default, 1, 1, "t")));

    [Fact]
    public void Remaining_times_are_rounded_up_and_clamped_to_the_lease_range()
    {
        var report = new VoterReport(1, true, TimeSpan.FromTicks(1), TimeSpan.FromMilliseconds(-3), null, 0);

        var note = LeadershipMessageWriter.Write(new PeerStatus("a:1", "r", AuthorityExamples.Voters.Id, "n", 2, 0, report));
        var longest = LeadershipMessageWriter.Write(new PeerStatus("a:1", "r", AuthorityExamples.Voters.Id, "n", 2, 0, report with { Silent = TimeSpan.MaxValue }));

        Assert.Equal(("1", "0", "300000"), (note.Find("silent"), note.Find("lease"), longest.Find("silent")));
    }

    [Fact]
    public void A_load_that_is_out_of_range_is_omitted_so_that_the_status_stays_valid()
    {
        var status = AuthorityExamples.Standings[0].Standing with { Load = new ManagerLoad(100.5, double.NaN, long.MaxValue, -1, 100) };

        var read = LeadershipMessageReader.ReadStatus(OverTheWire(LeadershipMessageWriter.Write(status)), out _);

        Assert.Equal(new ManagerLoad(null, null, null, null, 100), read?.Load);
    }

    [Property(MaxTest = 1000)]
    public void Any_written_message_round_trips(int seed)
    {
        var message = AuthorityExamples.Any(new Random(seed));

        var read = LeadershipMessageReader.Read(OverTheWire(LeadershipMessageWriter.Write(message)), out var reason);

        Assert.Null(reason);
        Assert.Equal(AuthorityExamples.Show(message), AuthorityExamples.Show(read));
    }

    [Property(MaxTest = 300)]
    public void Any_written_peer_status_round_trips(int seed)
    {
        var standing = AuthorityExamples.AnyStanding(new Random(seed));

        var read = LeadershipMessageReader.ReadStatus(OverTheWire(LeadershipMessageWriter.Write(standing)), out var reason);

        Assert.Null(reason);
        Assert.Equal(standing, read);
    }

    private static AuthorityNote OverTheWire(AuthorityNote note)
    {
        var buffer = new ArrayBufferWriter<byte>();
        MessageWriter.Write(buffer, note);
        Assert.True(MessageReader.TryRead(buffer.WrittenSpan, out var message, out var refusal), refusal?.Msg);
        return Assert.IsType<AuthorityNote>(message);
    }
}
