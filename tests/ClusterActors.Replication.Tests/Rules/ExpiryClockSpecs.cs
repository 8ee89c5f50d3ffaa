using ClusterActors.Protocol.Data;
using ClusterActors.Replication.Rules;
using ClusterActors.Store.Log;
using FsCheck.Xunit;

namespace ClusterActors.Replication.Tests.Rules;

/// <summary>Lives under a clock of the day that jumps.</summary>
public class ExpiryClockSpecs
{
    private const long Second = 1000;
    private const long Minute = 60 * Second;
    private const long Day = 24 * 60 * Minute;
    private const long Noon = 20_000 * Day;

    /// <summary>A server with its clocks. What it does first is record 10; <see cref="Older"/> is of an earlier owner.</summary>
    private sealed class Server(long time = Noon)
    {
        private long _next = 10;

        public ClockReading Now { get; private set; } = new(time, 5 * Day);

        public ExpiryClock Clock { get; private set; } = ExpiryClock.Begin(new LogTerm(3, 2), new ClockReading(time, 5 * Day));

        public static EntryVersion Older { get; } = new(3, 1, 9);

        public void Pass(long time) => Set(Now.Time + time, Now.Steady + time);

        public void Jump(long by) => Set(Now.Time + by, Now.Steady);

        public (EntryVersion Version, long Expiry) Write(long life) => (new EntryVersion(3, 2, _next++), Clock.ExpiryOf(TimeSpan.FromMilliseconds(life), Now));

        public bool IsOver(EntryVersion version, long expiry) => Clock.IsExpired(version, expiry, Now);

        public bool IsOverForGood(EntryVersion version, long expiry) => Clock.IsDeletable(version, expiry, Now);

        private void Set(long time, long steady)
        {
            Now = new ClockReading(time, steady);
            Clock = Clock.Observe(Now, _next);
        }
    }

    [Property(MaxTest = 300)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public void Entries_written_by_this_primary_expire_on_time_regardless_of_wall_clock_jumps(int seed)
    {
        var random = new Random(seed);
        var server = new Server();
        var written = new List<(EntryVersion Version, long Expiry, long End)>();
        for (var step = 0; step < 60; step++)
        {
            if (random.Next(3) == 0)
                server.Jump(random.NextInt64(-Day, Day));
            var life = random.NextInt64(Second, 30 * Minute);
            var (version, expiry) = server.Write(life);
            written.Add((version, expiry, server.Now.Steady + life));
            server.Pass(random.NextInt64(0, 5 * Minute));

            foreach (var entry in written)
            {
                var isOver = server.Now.Steady >= entry.End;
                Assert.Equal((isOver, isOver), (server.IsOver(entry.Version, entry.Expiry), server.IsOverForGood(entry.Version, entry.Expiry)));
                Assert.True(!isOver || entry.Expiry <= server.Clock.Latest(server.Now), "it is not looked for");
                Assert.InRange(server.Clock.Shown(entry.Version, entry.Expiry, server.Now) - server.Now.Time - (entry.End - server.Now.Steady), -Second, Second);
            }
        }
    }

    [Property(MaxTest = 300)]
    public void An_older_entry_is_hidden_by_the_wall_clock_and_deleted_only_if_the_last_hour_agrees(int seed)
    {
        var random = new Random(seed);
        var server = new Server();
        var shown = new List<ClockReading> { server.Now };
        for (var step = 0; step < 100; step++)
        {
            if (random.Next(8) == 0)
                server.Jump(random.NextInt64(-60 * Minute, 60 * Minute));
            else
                server.Pass(random.NextInt64(0, 20 * Minute));
            var now = server.Now;
            var before = shown.FindLastIndex(reading => reading.Steady <= now.Steady - ExpiryClock.DeletionDelay);
            shown.Add(now);

            var expiry = now.Time + random.NextInt64(-120 * Minute, 10 * Minute);

            Assert.Equal(now.Time >= expiry, server.IsOver(Server.Older, expiry));
            var lowest = shown.Skip(Math.Max(before, 0)).Min(reading => reading.Time - reading.Steady);
            if (server.IsOverForGood(Server.Older, expiry))
                Assert.True(now.Steady + lowest + Second >= expiry, "a clock of the last hour says that it lives");
        }
    }

    [Fact]
    public void An_older_entry_is_deleted_at_its_time_when_no_clock_has_jumped()
    {
        var server = new Server();
        server.Pass(Minute - 1);
        Assert.False(server.IsOver(Server.Older, Noon + Minute));

        server.Pass(1);

        Assert.True(server.IsOverForGood(Server.Older, Noon + Minute));
    }

    [Fact]
    public void An_entry_already_expired_at_the_start_is_hidden_immediately_and_deleted_after_an_hour()
    {
        var server = new Server();
        Assert.Equal((true, false), (server.IsOver(Server.Older, Noon - 1), server.IsOverForGood(Server.Older, Noon - 1)));
        Assert.Equal(Noon, server.Clock.HeldThrough(server.Now));

        server.Pass(ExpiryClock.DeletionDelay);

        Assert.True(server.IsOverForGood(Server.Older, Noon - 1));
        Assert.Equal(0, server.Clock.HeldThrough(server.Now));
    }

    [Fact]
    public void Correcting_a_clock_that_was_ahead_at_the_start_makes_hidden_entries_visible_again()
    {
        var server = new Server(Noon + Day);
        Assert.True(server.IsOver(Server.Older, Noon + Minute));

        server.Pass(30 * Second);
        server.Jump(-Day);

        Assert.False(server.IsOver(Server.Older, Noon + Minute));
    }

    [Fact]
    public void A_clock_that_stays_ahead_is_trusted_after_an_hour()
    {
        var server = new Server();
        server.Pass(Minute);
        server.Jump(Day);
        server.Pass(ExpiryClock.DeletionDelay - 1);
        Assert.Equal((true, false), (server.IsOver(Server.Older, Noon + Day), server.IsOverForGood(Server.Older, Noon + Day)));

        server.Pass(1);

        Assert.True(server.IsOverForGood(Server.Older, Noon + Day));
    }

    [Theory]
    [InlineData(Day)]
    [InlineData(-Day)]
    public void After_a_jump_an_entry_shows_its_remaining_life_and_the_search_for_expired_entries_reaches_it(long jump)
    {
        var server = new Server();
        var (version, expiry) = server.Write(Minute);

        server.Jump(jump);
        Assert.Equal(server.Now.Time + Minute, server.Clock.Shown(version, expiry, server.Now));
        server.Pass(Minute);

        Assert.Equal(0, server.Clock.Shown(version, 0, server.Now));
        Assert.Equal(Math.Max(expiry, server.Now.Time), server.Clock.Latest(server.Now));
    }

    [Fact]
    public void A_clock_that_is_moved_slowly_is_followed()
    {
        var server = new Server();
        var (version, expiry) = server.Write(Minute);
        for (var i = 0; i < 100; i++)
            server.Jump(Second / 20);

        Assert.InRange(server.Clock.ExpiryOf(TimeSpan.Zero, server.Now), server.Now.Time - Second, server.Now.Time + Second);
        Assert.False(server.IsOver(version, expiry));
        server.Pass(Minute);
        Assert.True(server.IsOver(version, expiry));
    }

    [Fact]
    public void No_entry_expires_early_after_many_clock_jumps()
    {
        var server = new Server();
        var written = new List<(EntryVersion Version, long Expiry)>();
        for (var i = 0; i < 500; i++)
        {
            server.Jump(i % 2 == 0 ? Day : -Day + Minute);
            written.Add(server.Write(Minute));
        }

        server.Pass(Minute - 1);

        Assert.All(written, entry => Assert.False(server.IsOver(entry.Version, entry.Expiry)));
    }
}
