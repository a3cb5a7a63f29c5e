using System.Net;
using Veche.Server.Options;

namespace Veche.Proxy.Gateway;

/// <summary>A member that connections are passed on to.</summary>
/// <param name="host">Name or address.</param>
/// <param name="port">Its client port.</param>
internal sealed class Target(string host, int port)
{
    private volatile bool _isSetAside;

    public string Address => host.Contains(':') ? $"[{host}]:{port}" : $"{host}:{port}";

    public EndPoint EndPoint => IPAddress.TryParse(host, out IPAddress? address) ? new IPEndPoint(address, port) : new DnsEndPoint(host, port);

    public string Host => host;

    public int Port => port;

    /// <summary>From its SRV record: lower ones are used first. Default 0.</summary>
    public int Priority { get; init; }

    /// <summary>From its SRV record: its share among those of one priority. Default 0.</summary>
    public int Weight { get; init; }

    /// <summary>It could not be reached, and is left alone until it can.</summary>
    public bool IsSetAside
    {
        get => _isSetAside;
        set => _isSetAside = value;
    }

    /// <summary>From <c>host:port</c> or a URL.</summary>
    /// <exception cref="OptionException">It is neither.</exception>
    public static Target Parse(string text, string flag)
    {
        string plain = text.Contains("://", StringComparison.Ordinal) ? text[(text.IndexOf("://", StringComparison.Ordinal) + 3)..].Split('/')[0] : text;
        int colon = plain.LastIndexOf(':');
        string name = colon < 0 ? string.Empty : plain[..colon].Trim('[', ']');
        return colon >= 0 && int.TryParse(plain[(colon + 1)..], out int number) && number is >= 0 and <= IPEndPoint.MaxPort
            && (!name.Contains(':') || IPAddress.TryParse(name, out _))
            ? new Target(name, number)
            : throw new OptionException($"{flag} has '{text}': an address looks like 127.0.0.1:2379");
    }
}
