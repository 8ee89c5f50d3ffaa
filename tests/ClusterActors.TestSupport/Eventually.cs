using System.Diagnostics;

namespace ClusterActors.TestSupport;

/// <summary>Waits for what happens elsewhere: returns at once when it has happened, and gives up only after a generous limit.</summary>
public static class Eventually
{
    /// <summary>Limit of every wait in the tests, so long that only a fault reaches it.</summary>
    public static TimeSpan Limit { get; } = TimeSpan.FromMinutes(2);

    /// <summary>Waits until <paramref name="condition"/> holds.</summary>
    /// <param name="condition">Asked again and again; must not change anything.</param>
    /// <param name="expectation">The condition in words, for the failure.</param>
    /// <exception cref="TimeoutException">It never held.</exception>
    public static Task HoldsAsync(Func<bool> condition, string expectation) => HoldsAsync(condition, () => expectation);

    /// <summary>Waits until <paramref name="condition"/> holds.</summary>
    /// <param name="condition">Asked again and again; must not change anything.</param>
    /// <param name="expectation">Describes the failure when it happens, so it can include a log.</param>
    /// <exception cref="TimeoutException">It never held.</exception>
    public static Task HoldsAsync(Func<bool> condition, Func<string> expectation) => HoldsAsync(() => Task.FromResult(condition()), expectation);

    /// <inheritdoc cref="HoldsAsync(Func{bool}, Func{string})"/>
    public static async Task HoldsAsync(Func<Task<bool>> condition, Func<string> expectation)
    {
        ArgumentNullException.ThrowIfNull(condition);
        ArgumentNullException.ThrowIfNull(expectation);
        var watch = Stopwatch.StartNew();
        while (!await condition().ConfigureAwait(false))
        {
            if (watch.Elapsed > Limit)
                throw new TimeoutException($"not within {Limit.TotalSeconds} s: {expectation()}");
            await Task.Delay(PauseAfter(watch.Elapsed)).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until <paramref name="actual"/> gives <paramref name="expected"/>.</summary>
    /// <exception cref="TimeoutException">It never did; names the last value.</exception>
    public static async Task EqualsAsync<T>(T expected, Func<T> actual, string what)
    {
        ArgumentNullException.ThrowIfNull(actual);
        var last = actual();
        try
        {
            await HoldsAsync(() => EqualityComparer<T>.Default.Equals(last = actual(), expected), what).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new TimeoutException($"{what}: expected {expected}, still {last} after {Limit.TotalSeconds} s");
        }
    }

    /// <summary>The pause before the next check. It grows with the wait, so that polling leaves the CPU to the work that is awaited.</summary>
    private static TimeSpan PauseAfter(TimeSpan waited) => TimeSpan.FromMilliseconds(Math.Clamp(waited.TotalMilliseconds / 20, 5, 100));
}
