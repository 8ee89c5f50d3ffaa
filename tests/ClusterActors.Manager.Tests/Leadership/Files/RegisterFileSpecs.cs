using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Manager.Leadership.Rules;
using ClusterActors.Store.Files;

namespace ClusterActors.Manager.Tests.Leadership.Files;

public sealed class RegisterFileSpecs : IDisposable
{
    private static readonly RegisterReplica RegisterReplica = RegisterReplica.Empty with
    {
        Promised = 12,
        Whole = 11,
        WholeFor = new VoterSetId(3, "0123456789abcdef"),
        Registers = RegisterReplica.NoRegisters.Add("a", new Register("a", 11, 4, "老\n\"{}")).Add("b", Register.None("b", 12)),
    };

    private readonly TemporaryFiles _files = new();
    private readonly RegisterFile _file;

    public RegisterFileSpecs() => _file = new RegisterFile(_files.Root, "w:1");

    public void Dispose() => _files.Dispose();

    private static RegisterReplica Found(Stored<RegisterReplica> stored) => Assert.IsType<Stored<RegisterReplica>.Found>(stored).Value;

    [Fact]
    public void The_register_file_is_in_the_directory_of_its_node() => Assert.Equal(Path.Combine(_files.Root, "w%3A1", "registers.json"), _file.FilePath);

    [Fact]
    public void Saved_registers_are_loaded_unchanged()
    {
        foreach (var shelf in (RegisterReplica[])[RegisterReplica.Empty, RegisterReplica])
        {
            _file.Save(shelf);

            var found = Found(_file.Load());
            Assert.Equal(shelf with { Registers = RegisterReplica.NoRegisters }, found with { Registers = RegisterReplica.NoRegisters });
            Assert.Equal(shelf.Registers, found.Registers);
        }
    }

    [Fact]
    public void An_edited_file_is_reported_as_damaged()
    {
        _file.Save(RegisterReplica);
        File.WriteAllText(_file.FilePath, File.ReadAllText(_file.FilePath).Replace("\"revision\": 4", "\"revision\": 5", StringComparison.Ordinal));

        Assert.False(Assert.IsType<Stored<RegisterReplica>.Damaged>(_file.Load()).IsUnreadable);
    }
}
