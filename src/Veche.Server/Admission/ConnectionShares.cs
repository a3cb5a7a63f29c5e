using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Veche.Server.Accounts;

namespace Veche.Server.Admission;

/// <summary>Gives each connection a share of its own, that all its calls find.</summary>
internal static class ConnectionShares
{
    public static void UseConnectionShares(this ListenOptions listen) => listen.Use(static next => connection =>
    {
        var origin = new ClientOrigin(connection.RemoteEndPoint, connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate);
        connection.Features.Set(new ClientShare { Origin = origin });
        return next(connection);
    });
}
