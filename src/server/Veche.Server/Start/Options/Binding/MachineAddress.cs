using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Veche.Server.Options.Binding;

/// <summary>By what others reach this machine, where a listener has all its addresses.</summary>
internal static class MachineAddress
{
    /// <summary>0.0.0.0 or [::]: every address to listen on, and none to call.</summary>
    public static bool IsWildcard(Uri url) =>
        IPAddress.TryParse(url.Host.Trim('[', ']'), out IPAddress? address) && (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any));

    /// <summary>The same URL with an address that can be called.</summary>
    public static Uri InPlaceOfWildcard(Uri url) => IsWildcard(url) ? new Uri($"{url.Scheme}://{Find()}:{url.Port}") : url;

    /// <summary>The address in the network with a way out, as etcd chooses it; without one any that is not only for this machine, else localhost.</summary>
    private static string Find()
    {
        IEnumerable<IPAddress> addresses = NetworkInterface.GetAllNetworkInterfaces()
            .Where(static card => card.OperationalStatus == OperationalStatus.Up && card.NetworkInterfaceType != NetworkInterfaceType.Loopback)
            .Select(static card => card.GetIPProperties())
            .OrderByDescending(static network => network.GatewayAddresses.Count > 0)
            .SelectMany(static network => network.UnicastAddresses)
            .Select(static own => own.Address)
            .Where(static own => !own.IsIPv6LinkLocal && !IPAddress.IsLoopback(own));
        IPAddress? address = addresses.OrderBy(static own => own.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault();
        return address is null ? "localhost" : address.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{address}]" : address.ToString();
    }
}
