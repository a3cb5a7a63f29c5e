using System.Net;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api.Accounts;
using Veche.Server.Admission;
using Veche.Server.Direct;
using Veche.Server.Tls;

namespace Veche.Server.Accounts;

/// <summary>Where a connection comes from.</summary>
internal sealed class ClientOrigin(EndPoint? remote, X509Certificate2? certificate)
{
    public static readonly ClientOrigin Unknown = new(null, null);

    private readonly string _certificate = SafeText.Name(certificate is null ? null : CertificateNames.CommonName(certificate));

    /// <summary>Most connections have one user.</summary>
    private Named? _last;

    public int Port => (remote as IPEndPoint)?.Port ?? 0;

    public static ClientOrigin Of(ServerCallContext context) =>
        (context is DirectCall direct ? direct.Client : context.GetHttpContext().Features.Get<ClientShare>())?.Origin ?? Unknown;

    /// <summary>An encoded <see cref="ClientName"/>, with the names escaped and cut.</summary>
    public byte[] NameOf(string? user)
    {
        Named? last = _last;
        if (last is null || last.User != user)
        {
            string address = remote is IPEndPoint { Address: var ip } ? (ip.IsIPv4MappedToIPv6 ? ip.MapToIPv4() : ip).ToString() : "local";
            _last = last = new Named(user, new ClientName { User = SafeText.Name(user), Certificate = _certificate, Address = address }.ToByteArray());
        }

        return last.Name;
    }

    private sealed record Named(string? User, byte[] Name);
}
