using System.Runtime.Serialization;
using ClusterActors.Membership.Leases;
using Microsoft.Extensions.Time.Testing;

namespace ClusterActors.Membership.Tests.Leases;

public class MemberLeaseSpecs
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public async Task A_paused_member_sees_that_its_lease_has_ended_without_any_message()
    {
        var (lease, losses) = (new MemberLease(_time), 0);
        var acquired = lease.AcquireAsync(this, _ => losses++);
        Assert.False(lease.IsHeld || acquired.IsCompleted);

        lease.Set(LeaseState.None.Handle("leader", new LeaseReply(1, lease.Now, LeaseReplyKind.Granted, TimeSpan.FromSeconds(5), 0), []));
        await acquired.WaitAsync(Eventually.Limit);
        Assert.True(lease.IsHeld);

        _time.Advance(TimeSpan.FromSeconds(4));
        Assert.False(lease.IsHeld);
        lease.NotifyLost();
        lease.NotifyLost();
        Assert.Equal(1, losses);
    }

    [Fact]
    public void Lease_messages_survive_the_wire_with_fields_that_a_later_version_adds()
    {
        var serializer = new LeaseSerializer(null!);
        object[] messages = [new LeaseRequest(-7, TimeSpan.FromDays(400), 3), new LeaseReply(9, TimeSpan.FromTicks(1), LeaseReplyKind.Revoked, TimeSpan.FromSeconds(5), 2) { Epoch = 7 }];

        Assert.All(messages, message =>
        {
            var (bytes, manifest) = (serializer.ToBinary(message), serializer.Manifest(message));
            Assert.Equal(message, serializer.FromBinary([.. bytes, 1, 2], manifest));
            Assert.Throws<SerializationException>(() => serializer.FromBinary(bytes[..(message is LeaseReply ? 36 : 19)], manifest));
        });
    }
}
