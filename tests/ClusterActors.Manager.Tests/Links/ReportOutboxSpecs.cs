using Akka.Actor;
using ClusterActors.ActorTestKit;
using ClusterActors.Gateway;
using ClusterActors.Manager.Links;
using ClusterActors.Manager.Registry;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Tests.Links;

public class ReportOutboxSpecs : ActorKit
{
    private readonly ReportOutbox _outbox = new();

    private static ManagerEvents.ServerReported Report(long link) =>
        new(new LinkedServer(new LinkId(link), PeerKind.ClusterActors, "10.0.0.1", 9292), new ServerReport());

    private bool Add(long link) => _outbox.Add(TestActor, Report(link), ActorRefs.Nobody);

    [Fact]
    public async Task The_first_report_is_sent_immediately_and_starts_a_pause()
    {
        Assert.True(Add(1));
        Assert.False(Add(2));

        Assert.Equal(1, (await ExpectMsgAsync<ManagerEvents.ServerReported>()).Server.Link.Value);
    }

    [Fact]
    public async Task Reports_added_during_the_pause_are_sent_as_one_ordered_batch()
    {
        for (var link = 1; link <= 4; link++)
            Add(link);
        await ExpectMsgAsync<ManagerEvents.ServerReported>();

        _outbox.EndPause(TestActor);

        var gathered = await ExpectMsgAsync<ManagerEvents.ReportsGathered>();
        Assert.Equal([2, 3, 4], gathered.Reports.Select(report => report.Reported.Server.Link.Value));
        Assert.True(Add(5));
    }

    [Fact]
    public async Task SendGathered_flushes_pending_reports_before_a_later_message()
    {
        Add(1);
        Add(2);

        _outbox.SendGathered(TestActor);
        _outbox.SendGathered(TestActor);
        TestActor.Tell("behind");

        await ExpectMsgAsync<ManagerEvents.ServerReported>();
        Assert.Equal(2, (await ExpectMsgAsync<ManagerEvents.ServerReported>()).Server.Link.Value);
        await ExpectMsgAsync("behind");
        Assert.False(Add(3));
    }
}
