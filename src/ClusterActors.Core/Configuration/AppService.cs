using System.Globalization;
using System.Net;

namespace ClusterActors.Core.Configuration;

/// <summary>
/// What Azure App Service has assigned to an instance in a virtual network. Other instances reach it only at this address and
/// these ports. The address may belong to no network adapter of the instance.
/// </summary>
/// <param name="Address">The private address; null if the application has no virtual network.</param>
/// <param name="Ports">The private ports.</param>
internal sealed record AppService(IPAddress? Address, IReadOnlyList<int> Ports)
{
    /// <summary>The warning for an instance that lacks the address or a port.</summary>
    public const string Unreachable =
        "Other instances cannot reach this one, because Azure App Service has not given it an address in WEBSITE_PRIVATE_IP and two ports in "
        + "WEBSITE_PRIVATE_PORTS. Before you scale out, integrate the application with a virtual network and set vnetPrivatePortsCount to 2";

    /// <summary>Reads the environment variables. Returns null outside App Service.</summary>
    public static AppService? Detect(Func<string, string?> environment)
    {
        var (address, ports) = (environment("WEBSITE_PRIVATE_IP"), environment("WEBSITE_PRIVATE_PORTS"));
        if (string.IsNullOrEmpty(address) && string.IsNullOrEmpty(environment("WEBSITE_INSTANCE_ID")))
            return null;
        var numbers = (ports ?? "").Split(',').Select(text => ushort.TryParse(text, CultureInfo.InvariantCulture, out var port) ? (int)port : 0);
        return new AppService(IPAddress.TryParse(address, out var parsed) ? parsed : null, [.. numbers.Where(port => port > 0)]);
    }
}
