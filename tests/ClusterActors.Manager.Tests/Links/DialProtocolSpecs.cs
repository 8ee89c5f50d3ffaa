using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Links;

namespace ClusterActors.Manager.Tests.Links;

public class DialProtocolSpecs
{
    [Fact]
    public void The_first_handshake_uses_the_protocol_name_Clusters() => Assert.Equal("Clusters", DialProtocol.First.Name);

    [Fact]
    public void Unanswered_handshakes_alternate_between_the_two_protocol_names()
    {
        var second = DialProtocol.First.After(HandshakeOutcome.Unanswered);
        var third = second.After(HandshakeOutcome.Unanswered);

        Assert.Equal(("Protocol", "Clusters"), (second.Name, third.Name));
    }

    [Fact]
    public void An_explicit_refusal_does_not_change_the_protocol_name() =>
        Assert.Equal(DialProtocol.First, DialProtocol.First.After(HandshakeOutcome.Understood));

    [Fact]
    public void A_manager_that_was_only_slow_is_redialed_with_the_name_Clusters()
    {
        var next = DialProtocol.First.After(HandshakeOutcome.Unanswered).After(HandshakeOutcome.NotCshBBrain);

        Assert.Equal("Clusters", next.Name);
    }

    [Fact]
    public void A_manager_that_answers_only_the_legacy_name_is_accepted_on_the_second_attempt()
    {
        var next = DialProtocol.First
            .After(HandshakeOutcome.Unanswered).After(HandshakeOutcome.NotCshBBrain).After(HandshakeOutcome.Unanswered);

        Assert.Equal(("Protocol", true), (next.Name, next.TakesAnyEcho));
    }

    [Fact]
    public void After_an_established_link_the_echoed_protocol_name_is_checked_again() =>
        Assert.False(new DialProtocol("Protocol", TakesAnyEcho: true).AfterLink().TakesAnyEcho);
}
