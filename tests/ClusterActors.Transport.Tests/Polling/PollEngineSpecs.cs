using ClusterActors.Transport.Polling;
using ClusterActors.Transport.Polling.Epoll;
using ClusterActors.Transport.Polling.Sockets;
using Xunit;

namespace ClusterActors.Transport.Tests.Polling;

public sealed class PollEngineSpecs
{
    private static IPoller Create(PollEngine engine)
    {
        if (engine == PollEngine.Epoll)
            Requires.Linux("epoll");
        return engine.Create();
    }

    public sealed class When_it_is_chosen
    {
        [Fact]
        public void Auto_is_epoll_on_linux_and_sockets_elsewhere()
        {
            using var poller = PollEngine.Auto.Create();

            Assert.IsType(OperatingSystem.IsLinux() ? typeof(EpollPoller) : typeof(SocketPoller), poller);
        }
    }

    public sealed class When_nothing_is_watched
    {
        [Theory]
        [InlineData(PollEngine.Epoll)]
        [InlineData(PollEngine.Sockets)]
        internal void A_wake_ends_the_next_wait(PollEngine engine)
        {
            using var poller = Create(engine);

            poller.Wake();

            poller.Wait(Timeout.Infinite);
        }

        [Theory]
        [InlineData(PollEngine.Epoll)]
        [InlineData(PollEngine.Sockets)]
        internal void A_wake_from_another_thread_ends_a_wait(PollEngine engine)
        {
            using var poller = Create(engine);
            var waker = new Thread(poller.Wake);

            waker.Start();
            poller.Wait(Timeout.Infinite);

            waker.Join();
        }
    }

    public sealed class When_it_is_disposed_of
    {
        [Theory]
        [InlineData(PollEngine.Epoll)]
        [InlineData(PollEngine.Sockets)]
        internal void A_late_wake_does_nothing(PollEngine engine)
        {
            var poller = Create(engine);
            poller.Dispose();

            poller.Wake();
            poller.Dispose();
        }

        [Fact]
        public void A_late_wake_of_epoll_writes_into_no_file_that_was_opened_since()
        {
            var poller = Create(PollEngine.Epoll);
            poller.Dispose();
            var path = Path.GetTempFileName();
            try
            {
                using (File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
                using (File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
                    poller.Wake();

                Assert.Equal(0, new FileInfo(path).Length);
            }
            finally
            {
                File.Delete(path);
            }
        }
    }
}
