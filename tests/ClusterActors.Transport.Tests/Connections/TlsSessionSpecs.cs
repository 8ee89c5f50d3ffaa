using ClusterActors.Transport.Tls;
using Xunit;

namespace ClusterActors.Transport.Tests.Connections;

/// <summary>An exception of TLS would end the loop, and with it the process.</summary>
public sealed class TlsSessionSpecs
{
    [Fact]
    public void A_close_notify_that_TLS_rejects_fails_the_session_without_throwing()
    {
        // Refused here because nothing is agreed yet; a far end that holds back half of a message brings it about later.
        using var session = new TlsSession(TlsRole.Dialer.Instance);

        session.SendCloseNotify();

        Assert.NotNull(session.Failure);
    }
}
