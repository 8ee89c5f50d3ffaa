using Akka.Util;

namespace ClusterActors.Actors.Tests.Rooms.Sharding;

/// <summary>During a rollout, sharding gives shards to the members with the newest version, which it compares as an <see cref="AppVersion"/>.</summary>
public class AppVersionSpecs
{
    [Theory]
    [InlineData("0.9.0", "0.10.0")]
    [InlineData("0.9.12", "0.10.0")]
    [InlineData("0.10.0", "1.0.0")]
    public void The_parts_of_a_version_are_compared_as_numbers(string older, string newer) =>
        Assert.True(AppVersion.Create(older).CompareTo(AppVersion.Create(newer)) < 0);
}
