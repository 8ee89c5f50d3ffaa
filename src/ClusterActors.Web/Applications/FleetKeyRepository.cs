using System.Text;
using System.Xml.Linq;
using ClusterActors.Actors.Data;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Logging;

namespace ClusterActors.Web.Applications;

/// <summary>Stores the Data Protection key ring as one entry of the fleet store, which only grows. Thread-safe.</summary>
/// <remarks>An unavailable store throws. It must never look empty, or this instance would create a key that the others do not know.</remarks>
internal sealed class FleetKeyRepository(IFleetStore store, ILogger<FleetKeyRepository> log) : IXmlRepository
{
    /// <summary>The key of the entry.</summary>
    public const string Key = "$aspnet/data-protection";

    // The clock skew that Data Protection allows between servers.
    private static readonly TimeSpan SameTime = TimeSpan.FromMinutes(5);

    // The number of elements at this instance's last read or write.
    private volatile int _known = int.MaxValue;

    /// <summary>Returns a stored ring with the keys and revocations of another one; null if it has them all.</summary>
    /// <exception cref="System.Xml.XmlException">A value is not a ring.</exception>
    public static byte[]? Merge(ReadOnlyMemory<byte> stored, ReadOnlyMemory<byte> other)
    {
        var ring = Parse(stored);
        XElement[] added = [.. Parse(other).Elements().Where(element => !ring.Elements().Any(known => XNode.DeepEquals(known, element)))];
        ring.Add(added.AsEnumerable());
        return added.Length == 0 ? null : BytesOf(ring);
    }

    public IReadOnlyCollection<XElement> GetAllElements()
    {
        XElement[] elements = [.. RingOf(Blocking.Wait(store.GetAsync(Key))).Elements()];
        _known = elements.Length;
        return elements;
    }

    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        var known = _known;
        while (true)
        {
            var entry = Blocking.Wait(store.GetAsync(Key));
            var ring = RingOf(entry);

            // Instances that start together each find no key and create one. The first would not read the others' keys for a day, and
            // would reject their cookies. So only the first key is stored. Data Protection reads the ring again now, and adopts that key.
            if (ring.Elements().Skip(known).LastOrDefault() is { } rival && (ActivationOf(rival) - ActivationOf(element))?.Duration() < SameTime)
            {
                log.LogInformation(
                    "Another instance has just created the Data Protection key {Key}. This instance uses it, and discards {Name}",
                    (string?)rival.Attribute("id"),
                    friendlyName);
                return;
            }

            ring.Add(new XElement(element));
            if (Blocking.Wait(store.TryPutAsync(Key, BytesOf(ring), entry?.Version, lifetime: null)) is not null)
            {
                _known = ring.Elements().Count();
                return;
            }
        }
    }

    private static XElement RingOf(DataEntry? entry) => entry is null ? new XElement("ring") : Parse(entry.Value);

    private static XElement Parse(ReadOnlyMemory<byte> ring) => XElement.Parse(Encoding.UTF8.GetString(ring.Span));

    private static byte[] BytesOf(XElement ring) => Encoding.UTF8.GetBytes(ring.ToString(SaveOptions.DisableFormatting));

    /// <summary>Returns null for a revocation.</summary>
    private static DateTimeOffset? ActivationOf(XElement element) => (DateTimeOffset?)element.Element("activationDate");
}
