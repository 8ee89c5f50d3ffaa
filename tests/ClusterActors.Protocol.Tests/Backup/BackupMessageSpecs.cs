using System.Text;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Frames;
using FsCheck;
using FsCheck.Xunit;

namespace ClusterActors.Protocol.Tests.Backup;

public class BackupMessageSpecs
{
    private const string Good = "action=41&term=3.1&after=3.1.17&commit=16&sent=5";

    public static TheoryData<int> Examples => [.. Enumerable.Range(0, BackupExamples.All.Length)];

    [Fact]
    public void The_reference_checksum_of_the_examples_matches_the_CRC32C_test_vector() => Assert.Equal(0xe3069283, BackupExamples.Check(Bytes.Of("123456789")));

    [Theory]
    [MemberData(nameof(Examples))]
    public void A_message_is_one_binary_frame_with_a_line_and_a_body(int example)
    {
        var (message, line, body) = BackupExamples.All[example];
        var payload = Payload(line, body);

        Assert.Equal(Bytes.Written(w => FrameWriter.Write(w, Opcode.Binary, payload)), Written(message));
    }

    [Theory]
    [MemberData(nameof(Examples))]
    public void Every_example_message_round_trips(int example)
    {
        var (message, line, body) = BackupExamples.All[example];

        var (read, reason) = Read(Payload(line, body));

        Assert.Null(reason);
        Assert.Equal(message.GetType(), read!.GetType());
        Assert.Equal(Written(message), Written(read));
    }

    [Theory]
    [InlineData("channel=7&" + Good)]
    [InlineData("channel=1&action=51&origin=fleet/3&use=copy")]
    [InlineData("channel=2&action=52")]
    [InlineData("channel=2&action=53&why=leaving")]
    public void A_message_of_a_shared_link_round_trips_there_and_is_refused_on_any_other(string line)
    {
        var payload = Payload(line, []);

        Assert.Equal(ReadStatus.Done, new BackupMessageReader().Read(payload, isShared: true, out var message, out var channel, out _));

        Assert.Equal(Bytes.Written(w => FrameWriter.Write(w, Opcode.Binary, payload)), Bytes.Written(w => new BackupMessageWriter().Write(w, message!, channel)));
        Assert.Contains("expected action", Read(payload).Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Good, "expected channel")]
    [InlineData("channel=1&action=51&origin=fleet/3&use=read", "must be copy or forward")]
    public void An_invalid_message_of_a_shared_link_is_refused_with_the_expected_format(string line, string expected)
    {
        Assert.Equal(ReadStatus.Violation, new BackupMessageReader().Read(Payload(line, []), isShared: true, out _, out _, out var reason));
        Assert.Contains(expected, reason, StringComparison.Ordinal);
    }

    [Property]
    public void Any_append_or_ack_message_round_trips(
        NonNegativeInt ownership, NonNegativeInt start, long sequence, NonNegativeInt commit, byte[] records, NonNull<string> why)
    {
        var term = new PeerTerm(ownership.Get, start.Get);
        var point = new EntryVersion(start.Get, ownership.Get, sequence & long.MaxValue);
        var (read, _) = Read(Unframed(new BackupMessage.Append(term, point, commit.Get, sequence & long.MaxValue, records)));
        var append = Assert.IsType<BackupMessage.Append>(read);
        Assert.Equal((term, point, commit.Get, sequence & long.MaxValue), (append.Term, append.After, append.Commit, append.Sent));
        Assert.Equal(records, append.Records.ToArray());

        var words = Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(why.Get));
        var ack = new BackupMessage.Ack(term, "s", commit.Get, 1) { Refused = AckRefusal.Behind, Last = point, Why = words };
        Assert.Equal(ack, Read(Unframed(ack)).Message);
    }

    [Fact]
    public void Every_flipped_bit_and_every_truncation_is_detected()
    {
        foreach (var (_, line, body) in BackupExamples.All)
        {
            var good = Payload(line, body);
            for (var bit = 0; bit < good.Length * 8; bit++)
            {
                var bad = (byte[])good.Clone();
                bad[bit / 8] ^= (byte)(1 << (bit % 8));
                Assert.NotNull(Read(bad).Reason);
            }

            for (var length = 0; length < good.Length; length++)
                Assert.NotNull(Read(good[..length]).Reason);
        }
    }

    [Theory]
    [InlineData("", "expected action but found the end of the line")]
    [InlineData("term=3.1", "expected action but found 'term=3.1'")]
    [InlineData("action=40", "action 40 is not valid on a backup stream; expected 41 to 47, or 50")]
    [InlineData("action=1000", "action 1000 is not valid on a backup stream")]
    [InlineData("action=-41", "action '-41' must be a whole number from 0 to 9223372036854775807")]
    [InlineData("action=41", "expected term but found the end of the line")]
    [InlineData("action=41&after=3.1.17&term=3.1&commit=16&sent=5", "expected term but found '&after=3.1.17&term=3.1&commit=16&sent=5'")]
    [InlineData(Good + "&", "unexpected '&'; expected another parameter or the end of the line")]
    [InlineData(Good + "&sent=5", "unexpected '&sent=5'; expected another parameter or the end of the line")]
    [InlineData("&" + Good, "expected action but found")]
    [InlineData("action=41&term=3&after=3.1.17&commit=16&sent=5", "term '3' must be a term like 3.1")]
    [InlineData("action=41&term=3.1.1&after=3.1.17&commit=16&sent=5", "term '3.1.1' must be a term like 3.1")]
    [InlineData("action=41&term=3.9223372036854775808&after=3.1.17&commit=16&sent=5", "must be a term like 3.1")]
    [InlineData("action=41&term=3.1&after=3.1&commit=16&sent=5", "after '3.1' must be a point like 3.1.17")]
    [InlineData("action=41&term=3.1&after=3.1.17&commit=+1&sent=5", "commit '+1' must be a whole number from 0 to 9223372036854775807")]
    [InlineData("action=41&term=3.1&after=3.1.17&commit=16&sent=99999999999999999999", "sent '99999999999999999999' must be a whole number")]
    [InlineData("action=42&term=3.1&store=&through=1&sent=5", "store '' must be an id of 1-128 bytes without control characters")]
    [InlineData("action=42&term=3.1&store=a%0Ab&through=1&sent=5", "store 'a%0Ab' must be an id")]
    [InlineData("action=42&term=3.1&store=a%&through=1&sent=5", "store 'a%' must be an id")]
    [InlineData("action=42&term=3.1&store=s&through=1&sent=5&refused=no", "refused 'no' must be fenced, behind, waits or broken")]
    [InlineData("action=42&term=3.1&store=s&through=1&sent=5&why=%ff", "why '%ff' must be UTF-8")]
    [InlineData("action=43&term=3.1&point=3.1.17&part=0&last=2&sent=6", "last '2' must be a whole number from 0 to 1")]
    [InlineData("action=45&term=3.1&point=3.1.17&after=&through=%zz&count=3&hash=000000000000000000000000000000ab", "through '%zz' must be a key of at most 1024 bytes")]
    [InlineData("action=45&term=3.1&point=3.1.17&after=&through=&count=3&hash=0ab", "hash '0ab' must be 32 hex digits")]
    [InlineData("action=47&what=all&after=&most=1", "what 'all' must be entries or log")]
    [InlineData("action=47&what=log&after=k&most=1", "after 'k' must be a whole number")]
    [InlineData("action=47&what=log&after=1&most=2147483648", "most '2147483648' must be a whole number from 0 to 2147483647")]
    public void An_invalid_line_is_rejected_with_the_expected_format_in_the_error(string line, string words) =>
        Assert.Contains(words, Read(Payload(line, [])).Reason, StringComparison.Ordinal);

    [Fact]
    public void Records_are_rejected_on_a_message_type_that_has_none() =>
        Assert.Equal("this message must have no records, but 2 bytes came with it", Read(Payload("action=46&ownership=4", [1, 2])).Reason);

    [Fact]
    public void A_key_of_the_greatest_length_passes_and_a_longer_one_does_not()
    {
        var key = Enumerable.Repeat((byte)0, DataLimits.MaxKeyBytes).ToArray();

        Assert.Equal(key, Assert.IsType<BackupMessage.FetchEntries>(Read(Unframed(new BackupMessage.FetchEntries(key, 1))).Message).After.ToArray());
        Assert.Contains("must be a key", Read(Unframed(new BackupMessage.FetchEntries(new byte[key.Length + 1], 1))).Reason, StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_reason_is_cut_between_characters()
    {
        var why = new string('a', BackupMessage.MaxWords - 1) + "😀";

        var (read, _) = Read(Unframed(new BackupMessage.Scrubbed("s", default, default, false, why)));

        Assert.Equal(why[..^2], Assert.IsType<BackupMessage.Scrubbed>(read).Why);
    }

    [Fact]
    public void The_largest_body_fits_into_the_largest_message_and_a_larger_one_is_not_written()
    {
        var records = new byte[BackupMessage.MaxBodyBytes + 1];

        Assert.InRange(Unframed(new BackupMessage.Append(default, default, 0, 0, records.AsMemory(1))).Length, records.Length, BackupMessage.MaxBytes);
        Assert.Throws<ArgumentException>(() => Written(new BackupMessage.Append(default, default, 0, 0, records)));
    }

    [Fact]
    public void A_mutated_line_with_a_valid_checksum_yields_either_a_message_or_an_error()
    {
        for (var seed = 0; seed < 20_000; seed++)
        {
            var random = new Random(seed);
            var (_, text, body) = BackupExamples.All[random.Next(BackupExamples.All.Length)];
            var line = Line(text);
            for (var changes = random.Next(1, 4); changes > 0; changes--)
                line[random.Next(line.Length)] = random.Next(2) == 0 ? (byte)random.Next(256) : (byte)"&=.%0\n"[random.Next(6)];

            var (message, reason) = Read(BackupExamples.Seal(line, body));

            Assert.True(message is null != reason is null, $"seed {seed}");
            if (message is not null)
                Assert.NotEmpty(Written(message));
        }
    }

    [Fact]
    public void Terms_are_ordered_by_ownership_first()
    {
        PeerTerm[] terms = [new(1, 1), new(1, 2), new(1, 9), new(2, 0)];

        Assert.Equal(terms, Enumerable.Reverse(terms).Order());
    }

    // A byte that is not UTF-8 stands in the examples as the character of its number.
    private static byte[] Line(string line) => line.Contains('\u00ff', StringComparison.Ordinal) ? Encoding.Latin1.GetBytes(line) : Bytes.Of(line);

    private static byte[] Payload(string line, byte[] body) => BackupExamples.Seal(Line(line), body);

    private static byte[] Written(BackupMessage message) => Bytes.Written(w => new BackupMessageWriter().Write(w, message));

    private static byte[] Unframed(BackupMessage message)
    {
        var frame = Written(message);
        Assert.Equal(ReadStatus.Done, FrameHeaderReader.TryRead(frame, out var header, out _, out _));
        return frame[header.Length..];
    }

    private static (BackupMessage? Message, string? Reason) Read(byte[] payload)
    {
        var status = new BackupMessageReader().Read(payload, out var message, out var reason);
        Assert.Equal(reason is null ? ReadStatus.Done : ReadStatus.Violation, status);
        return (message, reason);
    }
}
