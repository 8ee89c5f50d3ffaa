using System.Security.Cryptography;
using System.Text;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Access;

namespace ClusterActors.PostgreSql.Admission;

/// <summary>
/// Creates and checks the marks with which a node's row tells what secrets the node accepts (rule D12 in
/// <c>src/ClusterActors.Manager/RULES.md</c>). Thread-safe.
/// </summary>
/// <remarks>
/// Anyone who reads the database or a dump sees the marks, so a mark is a salted, slow hash. Computing one takes about 0.1 s. A node therefore
/// adopts the marks that it has recognized, and all nodes of a fleet come to have the same.
/// </remarks>
/// <param name="security">Returns the node's current settings.</param>
internal sealed class SecretMarks(Func<SecuritySettings> security)
{
    /// <summary>The mark of a node that accepts peers without a secret.</summary>
    public const string NoSecret = "none";

    // All versions must compute the same marks.
    private const int Iterations = 210_000;
    private const int SaltDigits = 24;
    private const int HashBytes = 8;

    private readonly Lock _lock = new();
    private readonly Dictionary<(SharedSecret Secret, string Salt), string> _computed = [];
    private readonly Dictionary<SharedSecret, string> _chosen = [];
    private volatile string[] _own = [];

    /// <summary>This node's marks, as of the last <see cref="Refresh"/>.</summary>
    public IReadOnlyList<string> Own => _own;

    /// <summary>Returns whether this node can link to one that has a mark. It can take as long as one hash for each secret.</summary>
    public bool Accepts(string mark)
    {
        var settings = security();
        if (mark == NoSecret)
            return !settings.AsksForProof;
        lock (_lock)
        {
            if (settings.Accepted(SecretKind.Fleet).FirstOrDefault(secret => MarkOf(secret, SaltOf(mark)) == mark) is not { } known)
                return false;
            _chosen.TryAdd(known, mark);
            return true;
        }
    }

    /// <summary>Brings <see cref="Own"/> up to date. It takes as long as one hash for each new secret.</summary>
    public void Refresh()
    {
        lock (_lock)
        {
            var settings = security();
            var marks = settings.Accepted(SecretKind.Fleet).Select(Choose);
            _own = [.. settings.AsksForProof ? marks : marks.Append(NoSecret)];
        }
    }

    private static string SaltOf(string mark) => mark.Split(':')[0];

    // A further secret gets the salt of the first, so the nodes agree on its mark during a rotation.
    private string Choose(SharedSecret secret)
    {
        if (_chosen.TryGetValue(secret, out var mark))
            return mark;
        var salt = _chosen.Values.Select(SaltOf).FirstOrDefault() ?? RandomNumberGenerator.GetHexString(SaltDigits, lowercase: true);
        return _chosen[secret] = MarkOf(secret, salt);
    }

    private string MarkOf(SharedSecret secret, string salt)
    {
        if (_computed.TryGetValue((secret, salt), out var mark))
            return mark;
        var key = secret.DeriveKey("ClusterActors mark 1", SHA256.HashSizeInBytes);
        var hash = Rfc2898DeriveBytes.Pbkdf2(key, Encoding.UTF8.GetBytes(salt), Iterations, HashAlgorithmName.SHA512, HashBytes);
        return _computed[(secret, salt)] = $"{salt}:{Convert.ToHexStringLower(hash)}";
    }
}
