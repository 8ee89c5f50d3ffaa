using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterActors.FleetTests.Authority;

/// <summary>Reads in a worker's log which manager's commands it took, and at which epoch.</summary>
public static partial class AuditTrail
{
    /// <summary>Each epoch is that of one manager, and none follows a newer one.</summary>
    /// <returns>How many commands there are.</returns>
    public static int AssertInOrder(string worker, IEnumerable<string> lines)
    {
        var (count, newest, through) = (0, 0L, "");
        foreach (var line in lines)
        {
            // What ended late was let in long before.
            if (Command().Match(line) is not { Success: true } command || line.Contains(", late:", StringComparison.Ordinal))
                continue;
            var (manager, epoch) = (command.Groups["manager"].Value, long.Parse(command.Groups["epoch"].Value, CultureInfo.InvariantCulture));
            Assert.True(epoch >= newest, $"{worker} obeyed epoch {epoch} after {newest}: {line}");
            Assert.True(epoch > newest || manager == through, $"{worker} obeyed {manager} and {through} at epoch {epoch}: {line}");
            (newest, through, count) = (epoch, manager, count + 1);
        }

        return count;
    }

    /// <summary>The highest epoch at which the worker took a command; 0 when it took none.</summary>
    public static long NewestEpoch(IEnumerable<string> lines) => lines
        .Select(line => Command().Match(line))
        .Where(command => command.Success)
        .Select(command => long.Parse(command.Groups["epoch"].Value, CultureInfo.InvariantCulture))
        .DefaultIfEmpty()
        .Max();

    /// <summary>Who passed a command on, and at which epoch; <see langword="null"/> when the worker has no line about it.</summary>
    /// <param name="seq">What its operator called it.</param>
    /// <param name="lines">The log of a worker.</param>
    public static (string Manager, long Epoch)? Find(string seq, IEnumerable<string> lines) => lines
        .Select(line => Command().Match(line))
        .Where(command => command.Success && command.Groups["seq"].Value == seq)
        .Select(command => ((string, long)?)(command.Groups["manager"].Value, long.Parse(command.Groups["epoch"].Value, CultureInfo.InvariantCulture)))
        .FirstOrDefault();

    [GeneratedRegex("audit: .* through (?<manager>\\S+), seq (?<seq>.*?): .*, epoch (?<epoch>\\d+)")]
    private static partial Regex Command();
}
