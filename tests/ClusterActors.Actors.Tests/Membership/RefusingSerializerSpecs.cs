using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using ClusterActors.Actors.Tests.Harness;
using ClusterActors.ActorTestKit;
using ClusterActors.Membership;
using ClusterActors.Membership.Leases;

namespace ClusterActors.Actors.Tests.Membership;

public sealed class RefusingSerializerSpecs
{
    private sealed record Note(string Text);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_a_member_with_users_actors_creates_the_types_that_a_message_names(bool hasUsersActors)
    {
        await using var node = await TestNode.StartAsync("clustersSwitch = 0");
        using var member = new MembershipSystem(node.System, Loading.Sets("akkaPort=0"), Config.Empty);
        var workload = new MemberWorkload([], Config.Empty, _ => Task.CompletedTask) { HasUsersActors = hasUsersActors };
        var system = (ExtendedActorSystem)await member.CreateAsync(_ => Props.Empty, () => new LeaderView(null, TimeSpan.FromSeconds(5)), hasUsersActors ? workload : null);
        var json = node.System.Serialization.Serialize(new Note("hello"));
        try
        {
            if (hasUsersActors)
            {
                Assert.Equal(new Note("hello"), system.Serialization.Deserialize(json, 1, ""));
                return;
            }

            // JSON with type names, Protobuf by type name, and remote deployment.
            foreach (var serializer in (int[])[1, 2, 3])
            {
                var refusal = Assert.Throws<SerializationException>(() => system.Serialization.Deserialize(json, serializer, typeof(Note).AssemblyQualifiedName));
                Assert.Contains("names the types to create", refusal.Message, StringComparison.Ordinal);
            }
        }
        finally
        {
            await system.Terminate().WaitAsync(Eventually.Limit);
        }
    }
}
