using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;

namespace ClusterActors.Benchmarks.Growth;

/// <summary>One end of a TCP connection.</summary>
internal sealed partial record TcpSocket(int Owner, int LocalPort, int PeerPort)
{
    /// <summary>Returns the established sockets of some processes, and the segments that each has sent, including bare acknowledgements.</summary>
    public static async Task<Dictionary<TcpSocket, int>> SegmentsAsync(IReadOnlyCollection<int> processes)
    {
        using var ss = Process.Start(new ProcessStartInfo("ss", "-tinpHO state established") { RedirectStandardOutput = true })!;
        var sockets = new Dictionary<TcpSocket, int>();
        foreach (Match match in Line().Matches(await ss.StandardOutput.ReadToEndAsync()))
        {
            int Number(string name) => int.Parse(match.Groups[name].ValueSpan, CultureInfo.InvariantCulture);
            if (processes.Contains(Number("pid")))
                sockets[new TcpSocket(Number("pid"), Number("local"), Number("peer"))] = Number("segments");
        }

        return sockets.Count > 0 ? sockets : throw new InvalidDataException("ss has listed no socket of the nodes.");
    }

    public bool HasPort(int port) => LocalPort == port || PeerPort == port;

    [GeneratedRegex(@"^\d+ +\d+ +\S+:(?<local>\d+) +\S+:(?<peer>\d+) .*?pid=(?<pid>\d+).*? segs_out:(?<segments>\d+)", RegexOptions.Multiline)]
    private static partial Regex Line();
}
