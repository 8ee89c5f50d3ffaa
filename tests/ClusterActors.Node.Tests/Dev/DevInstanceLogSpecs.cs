using ClusterActors.Node.Dev;

namespace ClusterActors.Node.Tests.Dev;

/// <summary>What <c>dev --project</c> shows of an application's log.</summary>
public sealed class DevInstanceLogSpecs
{
    private const string Rooms = "ClusterActors.Actors.Rooms.Room[0]\n      ";
    private const string NoStore =
        $"fail: {Rooms}Rooms cannot run here, and move to any worker where they can: this worker cannot use the store of its rooms: ";

    [Theory]
    [InlineData(true, $"warn: {Rooms}Room lot/1: call failed: System.DivideByZeroException: Attempted\n         at Lot.Handle(Bid bid) in Lot.cs:line 7")]
    [InlineData(true, "warn: ClusterActors.Actors.Rooms.Room[0] Room lot/1: call failed: System.DivideByZeroException")]
    [InlineData(true, "info: Shop.Orders[0]\n      Sold")]
    [InlineData(true, "A line from Console.WriteLine")]
    [InlineData(true, $"fail: {Rooms}Memory is exhausted")]
    [InlineData(false, $"warn: {Rooms}Cannot read the alarm index, so alarms may be late")]
    [InlineData(false, $"info: {Rooms}Room lot/1 has refused the one-way call Bid")]
    [InlineData(false, "warn: ClusterActors.Actors.Leadership.LeadershipActor[0]\n      There is no leader")]
    public void Only_errors_and_what_concerns_the_applications_code_are_shown(bool isShown, string entry) =>
        Assert.Equal(isShown ? entry : "", Show(entry, isStarting: false));

    [Theory]
    [InlineData(false, true, "no reply within 5 s")]
    [InlineData(true, false, "no reply within 5 s")]
    [InlineData(true, true, "password authentication failed")]
    public void A_store_that_is_only_slow_is_no_error_during_the_start(bool isShown, bool isStarting, string problem) =>
        Assert.Equal(isShown ? NoStore + problem : "", Show(NoStore + problem, isStarting));

    [Theory]
    [InlineData("fail", "KeyManagement.KeyRingProvider[48]", "An error occurred while reading the key ring.")]
    [InlineData("info", "Internal.DataProtectionHostedService[61]", "Key ring failed to load during application startup.")]
    public void A_key_ring_that_cannot_be_read_is_an_error_only_after_the_start(string level, string source, string message)
    {
        var entry = $"{level}: Microsoft.AspNetCore.DataProtection.{source}\n      {message}\n      DataException: no reply\n         at Store.GetAsync()";

        Assert.Equal(("", entry), (Show(entry, isStarting: true), Show(entry, isStarting: false)));
    }

    private static string Show(string entry, bool isStarting)
    {
        const string Routine = "info: ClusterActors.Actors.Node[0]\n      ready";
        var log = new DevInstanceLog();
        return string.Join('\n', $"{Routine}\n{entry}\n{Routine}".Split('\n').SelectMany(line => log.Read(line, isStarting)));
    }
}
