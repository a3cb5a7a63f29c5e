using System.Globalization;
using System.IO.Hashing;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Api.Commands;
using Veche.Server.Services;

namespace Veche.Server.ExactlyOnce;

/// <summary>The session that a request names, into its command.</summary>
internal static class SessionTerms
{
    private const string Keys = "/etcdserverpb.KV/";
    private const string Leases = "/etcdserverpb.Lease/";

    /// <summary>Puts session, number and digest into a command, when the request names a session.</summary>
    /// <param name="command">Of the request. A digest that is there already stays: what the server itself fills into a command is not the client's.</param>
    /// <param name="context">The request's.</param>
    /// <exception cref="RpcException">One of the two is missing, or makes no sense.</exception>
    public static void Attach(Command command, ServerCallContext context)
    {
        if (!context.Method.StartsWith(Keys, StringComparison.Ordinal) && !context.Method.StartsWith(Leases, StringComparison.Ordinal))
        {
            // Locks and elections are several requests each.
            return;
        }

        string? session = context.Asked(MetadataNames.Session);
        string? sequence = context.Asked(MetadataNames.Sequence);
        if (session is null && sequence is null)
        {
            return;
        }

        if (session is null || sequence is null)
        {
            throw Errors.BadRequest($"{MetadataNames.Session} and {MetadataNames.Sequence} must be sent together; {(session is null ? MetadataNames.Session : MetadataNames.Sequence)} is missing");
        }

        if (command.SessionDigest.IsEmpty)
        {
            command.SessionDigest = DigestOf(command);
        }

        command.SessionId = ParseId(session);
        command.SessionSequence = long.TryParse(sequence, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number > 0
            ? number
            : throw Errors.BadRequest($"{MetadataNames.Sequence} must be a positive integer, not '{sequence}'");
    }

    /// <summary>
    /// Tells one request from another, so that a number is not used for two by mistake. This is no security check: the session belongs to one client.
    /// </summary>
    public static ByteString DigestOf(IMessage request) => UnsafeByteOperations.UnsafeWrap(XxHash128.Hash(request.ToByteArray()));

    public static long ParseId(string text) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long id) && id > 0
            ? id
            : throw Errors.BadRequest($"'{text}' is not a session; open one with veche.v1.Sessions/Open, or with 'veche session open'");

    public static string IdText(long id) => id.ToString("x", CultureInfo.InvariantCulture);
}
