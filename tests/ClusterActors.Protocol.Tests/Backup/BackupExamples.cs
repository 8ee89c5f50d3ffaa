using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;

namespace ClusterActors.Protocol.Tests.Backup;

/// <summary>Backup messages and the bytes they are on the wire, the check and the frame header left out.</summary>
internal static class BackupExamples
{
    private static readonly PeerTerm Term = new(3, 1);
    private static readonly EntryVersion Point = new(3, 1, 17);
    private static readonly byte[] Records = [0, 10, 255, (byte)'&', 10];

    public static readonly (BackupMessage Message, string Line, byte[] Body)[] All =
    [
        (new BackupMessage.Append(Term, Point, 16, 5, Records), "action=41&term=3.1&after=3.1.17&commit=16&sent=5", Records),
        (new BackupMessage.Append(default, default, 0, long.MaxValue, default), "action=41&term=0.0&after=0.0.0&commit=0&sent=9223372036854775807", []),
        (new BackupMessage.Ack(Term, "s-1", 17, 5), "action=42&term=3.1&store=s-1&through=17&sent=5", []),
        (new BackupMessage.Ack(Term, "s-1", 9, 5) { Refused = AckRefusal.Behind, Promised = new(3, 2), Last = new(2, 9, 9), Why = "a&b\n老" }, "action=42&term=3.1&store=s-1&through=9&sent=5&refused=behind&promised=3.2&last=2.9.9&why=a%26b%0A老", []),
        (new BackupMessage.Ack(Term, "老=", 0, 0) { Refused = AckRefusal.Fenced, Promised = new(4, 0) }, "action=42&term=3.1&store=老%3D&through=0&sent=0&refused=fenced&promised=4.0", []),
        (new BackupMessage.Ack(Term, "s", 0, 0) { Refused = AckRefusal.Waits }, "action=42&term=3.1&store=s&through=0&sent=0&refused=waits", []),
        (new BackupMessage.Ack(Term, "s", 0, 0) { Refused = AckRefusal.Broken, Why = "" }, "action=42&term=3.1&store=s&through=0&sent=0&refused=broken&why=", []),
        (new BackupMessage.Snapshot(Term, Point, 2, true, 6, Records), "action=43&term=3.1&point=3.1.17&part=2&last=1&sent=6", Records),
        (new BackupMessage.Release(Term, "s-1"), "action=44&term=3.1&store=s-1", []),
        (new BackupMessage.Scrub(Term, Point, default, new byte[] { 0xff, 0, (byte)'=' }, 3, 0xab), "action=45&term=3.1&point=3.1.17&after=&through=\u00ff%00%3D&count=3&hash=000000000000000000000000000000ab", []),
        (new BackupMessage.Scrubbed("s-1", Point, "k"u8.ToArray(), true), "action=45&store=s-1&point=3.1.17&after=k&same=1", []),
        (new BackupMessage.Scrubbed("s-1", Point, default, false, "other hash"), "action=45&store=s-1&point=3.1.17&after=&same=0&why=other hash", []),
        (new BackupMessage.Fence(4), "action=46&ownership=4", []),
        (new BackupMessage.Fence(4) { By = Term }, "action=46&ownership=4&by=3.1", []),
        (new BackupMessage.Fenced("s-1", Term, Point, 16), "action=46&store=s-1&promised=3.1&last=3.1.17&commit=16", []),
        (new BackupMessage.Fenced("s-1", Term, Point, 16) { WaitMs = 900, Refused = "it still owns" }, "action=46&store=s-1&promised=3.1&last=3.1.17&commit=16&wait=900&refused=it still owns", []),
        (new BackupMessage.FetchEntries("a/b"u8.ToArray(), 4096), "action=47&what=entries&after=a/b&most=4096", []),
        (new BackupMessage.FetchLog(17, int.MaxValue), "action=47&what=log&after=17&most=2147483647", []),
        (new BackupMessage.Fetched(FetchKind.Entries, Point, true, Records), "action=47&what=entries&point=3.1.17&more=1", Records),
        (new BackupMessage.Fetched(FetchKind.Log, Point, false, default), "action=47&what=log&point=3.1.17&more=0", []),
        (new BackupMessage.Pause(), "action=54", []),
        (new BackupMessage.Resume(), "action=55", []),
        (new BackupMessage.Paused(null), "action=56", []),
        (new BackupMessage.Paused("it is moving"), "action=56&refused=it is moving", []),
    ];

    /// <summary>The payload of a message: the line with its check, LF, and the body.</summary>
    public static byte[] Seal(byte[] line, byte[] body) => [.. line, .. Bytes.Of($"&check={Check([.. line, .. body]):x8}\n"), .. body];

    /// <summary>CRC-32C bit by bit, as RFC 3720 defines it.</summary>
    public static uint Check(byte[] bytes)
    {
        var crc = uint.MaxValue;
        foreach (var one in bytes)
        {
            crc ^= one;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc >> 1) ^ ((crc & 1) * 0x82f63b78);
        }

        return ~crc;
    }
}
