using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Access;

namespace ClusterActors.Gateway.Tests.Configuration;

public sealed class SecretWatchSpecs : IDisposable
{
    private const string Old = "the old secret of the fleet";
    private const string New = "a new secret for the same fleet";
    private const string Operators = "the secret of the operators";
    private const string Backends = "the secret of the backends";

    private readonly TemporaryFiles _files = new();
    private SecretWatch _watch = SecretWatch.Initial;
    private SecuritySettings _security;

    public SecretWatchSpecs() => _security = Loading.Sets(
        $"security.secretFile=\"{_files.Write("fleet", Old).Replace('\\', '/')}\"",
        $"security.secondSecretFile=\"{PathOf("second")}\"",
        $"security.operatorSecretFile=\"{_files.Write("operator", Operators).Replace('\\', '/')}\"",
        $"security.pushSecretFile=\"{_files.Write("push", Backends).Replace('\\', '/')}\"").Security;

    public void Dispose() => _files.Dispose();

    [Fact]
    public void A_rotation_adds_a_second_secret_and_then_moves_it_over_the_first()
    {
        _files.Write("second", New);
        Poll(1);
        AssertAccepts(SecretKind.Fleet, Old);
        Poll(1);
        AssertAccepts(SecretKind.Fleet, Old, New);

        File.Move(PathOf("second"), PathOf("fleet"), overwrite: true);
        Poll(2);

        AssertAccepts(SecretKind.Fleet, New);
        Assert.Empty(_watch.Problems);
    }

    [Fact]
    public void A_file_that_is_empty_for_one_poll_withdraws_nothing()
    {
        _files.Write("second", New);
        Poll(2);
        var before = _security;

        _files.Write("second", "");
        Poll(1);
        _files.Write("second", $"\uFEFF{New}\r\n");
        Poll(2);

        Assert.Same(before, _security);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("\r\n")]
    public void A_second_secret_is_withdrawn_by_deleting_or_emptying_its_file(string? content)
    {
        _files.Write("second", New);
        Poll(2);

        Replace("second", content);
        Poll(2);

        AssertAccepts(SecretKind.Fleet, Old);
        Assert.Empty(_watch.Problems);
    }

    [Theory]
    [InlineData("fleet", null, "Could not find")]
    [InlineData("fleet", "", "this one has 0")]
    [InlineData("fleet", "the old", "this one has 7")]
    [InlineData("fleet", "the old secret of the", "half-written")]
    [InlineData("fleet", New, "would cut this node off")]
    [InlineData("second", "a new", "this one has 5")]
    [InlineData("second", Backends, "more than pushing")]
    [InlineData("operator", null, "Could not find")]
    [InlineData("operator", "the secret of the oper", "half-written")]
    [InlineData("push", Operators, "more than pushing")]
    public void An_unusable_file_changes_nothing_and_is_reported_until_it_is_fixed(string file, string? content, string problem)
    {
        var (before, original) = (_security, File.Exists(PathOf(file)) ? File.ReadAllText(PathOf(file)) : null);

        Replace(file, content);
        Poll(3);

        Assert.Same(before, _security);
        Assert.Contains(problem, Assert.Single(_watch.Problems).Value, StringComparison.Ordinal);
        Replace(file, original);
        Poll(2);
        Assert.Empty(_watch.Problems);
    }

    [Fact]
    public void Other_secrets_can_be_replaced_in_one_step_even_while_the_fleets_file_is_broken()
    {
        _files.Write("fleet", "");
        _files.Write("operator", New);

        Poll(2);

        AssertAccepts(SecretKind.Operator, New);
        AssertAccepts(SecretKind.Fleet, Old);
    }

    [SkippableFact]
    public void A_swapped_link_is_followed_as_in_a_Kubernetes_volume()
    {
        Requires.Linux("symbolic links");
        _files.Write("v1/fleet", Old);
        _files.Write("v2/fleet", New);
        _files.Write("v2/second", Old);
        Directory.CreateSymbolicLink(PathOf("..data"), "v1");
        File.Delete(PathOf("fleet"));
        File.CreateSymbolicLink(PathOf("fleet"), "..data/fleet");
        File.CreateSymbolicLink(PathOf("second"), "..data/second");
        Poll(2);
        AssertAccepts(SecretKind.Fleet, Old);

        Directory.Delete(PathOf("..data"));
        Directory.CreateSymbolicLink(PathOf("..data"), "v2");
        Poll(2);

        AssertAccepts(SecretKind.Fleet, New, Old);
    }

    private string PathOf(string name) => Path.Combine(_files.Root, name).Replace('\\', '/');

    private void Replace(string name, string? content)
    {
        if (content is null)
            File.Delete(PathOf(name));
        else
            _files.Write(name, content);
    }

    private void Poll(int times)
    {
        for (var poll = 0; poll < times; poll++)
            (_watch, _security) = _watch.Poll(_security, pair => pair.ReadAgain());
    }

    private void AssertAccepts(SecretKind kind, params string[] texts) => Assert.Equal(
        texts.Select(text => SharedSecret.TryCreate(System.Text.Encoding.UTF8.GetBytes(text), out var secret, out _) ? secret : null),
        _security.Accepted(kind));
}
