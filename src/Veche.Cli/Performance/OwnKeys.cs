using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Performance;

/// <summary>The options of a check that writes keys of its own, and what it tidies up after itself.</summary>
internal sealed class OwnKeys(string defaultPrefix)
{
    private readonly BytesOption _prefix = new("--prefix") { Description = $"Prefix of the test keys, deleted at the end. Default: {defaultPrefix}." };
    private readonly Option<bool> _compact = new("--auto-compact") { Description = "Compact everything up to now afterwards." };
    private readonly Option<bool> _defragment = new("--auto-defrag") { Description = "Defragment the endpoints afterwards." };

    public IEnumerable<Option> Options => [_prefix, _compact, _defragment];

    /// <summary>Has keys written below the prefix, and deletes them, however that ended.</summary>
    /// <exception cref="CommandFailedException">There are such keys already.</exception>
    public async Task<T> UseAsync<T>(ClientContext context, Func<byte[], Task<T>> write, CancellationToken cancellationToken)
    {
        byte[] prefix = (context.Parsed.GetValue(_prefix) ?? ByteString.CopyFromUtf8(defaultPrefix)).ToByteArray();
        await using VecheClient client = Clients.Open(context.Connection.Settings);
        KeyRange keys = KeyRange.Prefix(prefix);
        if (prefix.Length == 0
            || (await client.RangeAsync(keys, new RangeOptions { CountOnly = true }, cancellationToken: cancellationToken).ConfigureAwait(false)).Count > 0)
        {
            throw new CommandFailedException(ExitCode.Refused, $"there are keys that begin with '{Texts.Printable(ByteString.CopyFrom(prefix))}', and all of them would be deleted at the end: choose another --prefix");
        }

        T result;
        try
        {
            result = await write(prefix).ConfigureAwait(false);
        }
        finally
        {
            DeleteResult deleted = await client.DeleteAsync(keys, cancellationToken: CancellationToken.None).ConfigureAwait(false);
            if (context.Parsed.GetValue(_compact))
            {
                await context.Connection.WriteAsync(
                    (member, options) =>
                        new KV.KVClient(member).CompactAsync(new CompactionRequest { Revision = deleted.Info.Revision, Physical = true }, options),
                    Need.Root,
                    CancellationToken.None).ConfigureAwait(false);
            }
        }

        if (context.Parsed.GetValue(_defragment))
        {
            await DefragmentAsync(context, cancellationToken).ConfigureAwait(false);
        }

        return result;
    }

    private static async Task DefragmentAsync(ClientContext context, CancellationToken cancellationToken)
    {
        foreach (string endpoint in context.Connection.Settings.Endpoints)
        {
            try
            {
                await context.Connection.AskAsync(
                    endpoint,
                    static (member, options) => new Maintenance.MaintenanceClient(member).DefragmentAsync(new DefragmentRequest(), options),
                    TimeSpan.FromDays(1),
                    cancellationToken).ConfigureAwait(false);
            }
            catch (RpcException exception)
            {
                throw Advice.Of(exception, Need.Root, endpoint, context.Connection.Settings.User);
            }
        }
    }
}
