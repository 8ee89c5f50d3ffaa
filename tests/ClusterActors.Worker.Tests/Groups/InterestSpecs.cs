using ClusterActors.Protocol.Messages;
using ClusterActors.Worker.Groups;
using FsCheck.Xunit;

namespace ClusterActors.Worker.Tests.Groups;

/// <summary>What workers tell each other about the groups that they want, without a network.</summary>
public class InterestSpecs
{
    [Property]
    public void A_peer_converges_on_the_wanted_groups_despite_lost_messages_and_restarts(int seed)
    {
        var random = new Random(seed);
        var interest = new Interest();
        var teller = new InterestSender(interest, maxPerMessage: 3);
        var peer = new PeerInterest();
        var wanted = new List<string>();

        for (var step = 0; step < 200; step++)
        {
            if (random.Next(3) > 0)
            {
                var group = $"g{random.Next(12)}";
                if (random.Next(2) == 0)
                {
                    wanted.Add(group);
                    interest.Add(group);
                }
                else if (wanted.Remove(group))
                {
                    interest.Remove(group);
                }
            }
            else if (random.Next(20) == 0)
            {
                // It has started again.
                peer = new PeerInterest();
            }
            else
            {
                // The message is lost, or its answer, or nothing.
                var told = teller.Next();
                var fate = random.Next(10);
                teller.Answered(fate > 0 && peer.Take(told) && fate > 1);
            }
        }

        do
            teller.Answer(peer);
        while (teller.HasUpdates);

        for (var i = 0; i < 12; i++)
            Assert.Equal(wanted.Contains($"g{i}"), peer.Wants(GroupCodec.Hash($"g{i}")));
    }

    [Fact]
    public void Heartbeats_are_rare_only_while_the_confirmed_list_is_empty_and_no_messages_flow()
    {
        var own = new Interest();
        var sender = new InterestSender(own, maxPerMessage: 10);
        var rest = InterestSender.RestingInterval;
        Assert.Equal(TimeSpan.Zero, sender.HeartbeatDelay(rest));

        Exchange(isAnswered: true);
        Assert.Equal(rest, GroupFleet.HeartbeatInterval + sender.HeartbeatDelay(rest));
        Assert.Equal(TimeSpan.Zero, sender.HeartbeatDelay(rest / 2));

        Exchange(isAnswered: false);
        Assert.Equal(TimeSpan.Zero, sender.HeartbeatDelay(rest));

        own.Add("room");
        Exchange(isAnswered: true);
        Assert.Equal(TimeSpan.Zero, sender.HeartbeatDelay(rest));

        void Exchange(bool isAnswered)
        {
            sender.Next();
            sender.Answered(isAnswered);
        }
    }

    [Fact]
    public void A_worker_gets_all_groups_until_its_interest_list_is_complete()
    {
        var interest = new Interest();
        for (var i = 0; i < 5; i++)
            interest.Add($"g{i}");
        var teller = new InterestSender(interest, maxPerMessage: 3);
        var peer = new PeerInterest();
        Assert.True(peer.Wants(GroupCodec.Hash("other")));

        Assert.True(teller.Answer(peer));
        Assert.True(peer.Wants(GroupCodec.Hash("other")));
        Assert.True(teller.Answer(peer));

        Assert.False(peer.Wants(GroupCodec.Hash("other")));
        Assert.True(peer.Wants(GroupCodec.Hash("g4")));
        Assert.False(teller.HasUpdates);
    }

    [Fact]
    public void A_peer_that_missed_too_many_changes_gets_the_full_list_again()
    {
        var interest = new Interest();
        var teller = new InterestSender(interest, maxPerMessage: 100);
        var peer = new PeerInterest();
        Assert.True(teller.Answer(peer));
        interest.Add("stays");

        for (var i = 0; i < 70_000; i++)
        {
            interest.Add("comes and goes");
            interest.Remove("comes and goes");
        }

        var told = teller.Next();
        Assert.Equal((0, true), (told.Number, told.IsComplete));
        Assert.Equal(GroupCodec.Hash("stays"), Assert.Single(told.Wanted));
    }
}

file static class Tellers
{
    /// <summary>Tells a peer the next thing.</summary>
    public static bool Answer(this InterestSender teller, PeerInterest peer)
    {
        var isTaken = peer.Take(teller.Next());
        teller.Answered(isTaken);
        return isTaken;
    }
}
