namespace ClusterActors.RoomSimulation.Tests.Engine;

/// <summary>The source of all decisions of a run. It is SplitMix64, so consecutive seeds give unrelated runs.</summary>
internal sealed class Dice(long seed)
{
    private ulong _state = (ulong)seed * 0xD1342543DE82EF95;

    public ulong Next()
    {
        var bits = _state += 0x9E3779B97F4A7C15;
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return bits ^ (bits >> 31);
    }

    public bool Chance(double probability) => probability > 0 && (Next() >> 11) < probability * (1UL << 53);

    /// <summary>Returns a number from <paramref name="min"/> to <paramref name="max"/>, both included.</summary>
    public int Between(int min, int max) => min + (int)(Next() % (ulong)(max - min + 1));

    /// <summary>Like <see cref="Between"/>, with each order of magnitude equally likely.</summary>
    public int Spread(int min, int max) => (int)(min * Math.Pow((double)max / min, Between(0, 1000) / 1000.0));

    public T Pick<T>(params IReadOnlyList<T> choices) => choices[Between(0, choices.Count - 1)];

    /// <summary>Returns 0 in half of all cases, and otherwise a rate up to a limit. A run then has a few features and faults, and much of each.</summary>
    public double Rate(double max) => Chance(0.5) ? max * Between(10, 100) / 100 : 0;
}
