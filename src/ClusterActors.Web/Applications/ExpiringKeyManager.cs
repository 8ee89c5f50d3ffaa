using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace ClusterActors.Web.Applications;

/// <summary>Adds a way to expire the key ring that Data Protection caches for a day. All else is left to the inner manager. Thread-safe.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The sources have no timer.")]
internal sealed class ExpiringKeyManager(IKeyManager inner) : IKeyManager
{
    private readonly Lock _lock = new();
    private CancellationTokenSource? _expiry;

    /// <summary>Makes the next use of the key ring read it again.</summary>
    public void ExpireCache()
    {
        lock (_lock)
            _expiry?.Cancel();
    }

    public CancellationToken GetCacheExpirationToken()
    {
        lock (_lock)
        {
            if (_expiry is not { IsCancellationRequested: false })
            {
                _expiry?.Dispose();
                _expiry = CancellationTokenSource.CreateLinkedTokenSource(inner.GetCacheExpirationToken());
            }

            return _expiry.Token;
        }
    }

    public IKey CreateNewKey(DateTimeOffset activationDate, DateTimeOffset expirationDate) => inner.CreateNewKey(activationDate, expirationDate);

    public IReadOnlyCollection<IKey> GetAllKeys() => inner.GetAllKeys();

    public void RevokeKey(Guid keyId, string? reason = null) => inner.RevokeKey(keyId, reason);

    public void RevokeAllKeys(DateTimeOffset revocationDate, string? reason = null) => inner.RevokeAllKeys(revocationDate, reason);
}
