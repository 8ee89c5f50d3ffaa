using System.Collections.Immutable;
using System.Text;
using ClusterActors.Protocol.Messages;
using FsCheck;
using FsCheck.Xunit;

namespace ClusterActors.Protocol.Tests.Messages;

/// <summary>PROTOCOL.md section 4.13.</summary>
public class GroupContentSpecs
{
    private static readonly GroupMessage Message = new("tea", true, "hi"u8.ToArray()) { Id = "7", Origin = "w-1", Age = 5 };

    public static IEnumerable<object[]> Written => new TheoryData<GroupContent, byte[]>
    {
        { new GroupContent.Messages([Message]), [1, .. "\0\u0003tea\u0001\0\u00017\0\u0003w-1\0\0\0\u0005\0\0\0\u0002hi"u8] },
        { new GroupContent.Interest(3, true, [1], [2, 3]), [2, 0, 0, 0, 3, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 3] },
        { new GroupContent.Kept("tea"), [4, .. "\0\u0003tea"u8] },
        { new GroupContent.Gap(9, false, [2]), [5, 0, 0, 0, 9, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2] },
        { new GroupContent.Withheld(9, true, []), [6, 0, 0, 0, 9, 1, 0, 0, 0, 0] },
        { new GroupContent.Delay(258), [7, 0, 0, 1, 2] },
        { new GroupContent.StoreChanged(), [10] },
    };

    [Theory]
    [MemberData(nameof(Written))]
    internal void Each_content_type_round_trips_and_truncated_or_padded_bytes_are_rejected(GroupContent content, byte[] bytes)
    {
        Assert.Equal(bytes, GroupCodec.Write(content));
        Assert.Equal(bytes, GroupCodec.Write(GroupCodec.Read(bytes)!));
        for (var length = content is GroupContent.Messages ? 2 : 0; length < bytes.Length; length++)
            Assert.Null(GroupCodec.Read(bytes.AsMemory(0, length)));
        Assert.Null(GroupCodec.Read((byte[])[.. bytes, 0]));
    }

    [Theory]
    [InlineData(new byte[] { 9 })] // of a later version
    [InlineData(new byte[] { 3, 0, 1, 0xff })] // no UTF-8
    [InlineData(new byte[] { 2, 0, 0, 0, 0, 1, 0x7f, 0xff, 0xff, 0xff })] // more hashes than there are bytes
    [InlineData(new byte[] { 2, 0x80, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0 })] // a number below zero
    public void Malformed_content_is_read_as_null(byte[] bytes) => Assert.Null(GroupCodec.Read(bytes));

    [Property]
    public void Reading_arbitrary_bytes_does_not_throw(byte kind, byte[] bytes) => _ = GroupCodec.Read((byte[])[(byte)(kind % 8), .. bytes ?? []]);

    [Property]
    public void Message_history_round_trips(NonNull<string>[] names, int count)
    {
        string[] users = [.. names.Select(name => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(name.Get)))];
        ImmutableArray<GroupMessage> messages = [.. users.Select(user => Message with { Group = user, Payload = Encoding.UTF8.GetBytes(user), Age = count & int.MaxValue })];
        Assert.Equal(GroupCodec.WriteKept(messages), GroupCodec.WriteKept(GroupCodec.ReadKept(GroupCodec.WriteKept(messages))!.Value));
    }

    [Fact]
    public void The_group_hash_matches_its_test_vector_and_differs_between_groups()
    {
        Assert.Equal(0x488c2471f4598fdbUL, GroupCodec.Hash("tea"));
        Assert.NotEqual(GroupCodec.Hash("tea"), GroupCodec.Hash("tee"));
    }
}
