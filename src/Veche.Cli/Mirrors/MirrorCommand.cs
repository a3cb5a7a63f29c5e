using System.CommandLine;
using Google.Protobuf;
using Veche.Cli.Client;
using Veche.Cli.Input;
using Veche.Client;
using Veche.Remote;

namespace Veche.Cli.Mirrors;

/// <summary><c>veche make-mirror</c>.</summary>
internal static class MirrorCommand
{
    private static readonly TimeSpan BetweenReports = TimeSpan.FromSeconds(30);

    public static Command Create()
    {
        var destination = new Argument<string>("DESTINATION") { Description = "Endpoints of the other cluster, separated by commas." };
        var prefix = new BytesOption("--prefix") { Description = "Copy only keys with this prefix." };
        var destinationPrefix = new BytesOption("--dest-prefix") { Description = "Replace --prefix by this at the destination." };
        var none = new Option<bool>("--no-dest-prefix") { Description = "Remove --prefix from the keys at the destination." };
        Option<long> revision = new Option<long>("--rev") { Description = "Take the keys as they were at this revision, then all changes since; 0 for now." }
            .From(0);
        Option<int> most = new Option<int>("--max-txn-ops") { Description = "Maximum changes per transaction.", DefaultValueFactory = static _ => 128 }.From(1);
        var user = new Option<string?>("--dest-user") { Description = "NAME or NAME:PASSWORD at the destination." };
        var password = new Option<string?>("--dest-password") { Description = "Password of --dest-user." };
        var authority = new Option<string?>("--dest-cacert") { Description = "PEM file with the CAs to trust at the destination." };
        var certificate = new Option<string?>("--dest-cert") { Description = "PEM file with the client certificate for the destination." };
        var key = new Option<string?>("--dest-key") { Description = "PEM file with its private key." };
        var plain = new Option<bool>("--dest-insecure-transport")
        {
            Description = "For compatibility with etcdctl. No effect: an endpoint is https when its URL or a certificate says so.",
            DefaultValueFactory = static _ => true
        };
        return new Command("make-mirror", "Copy keys to another cluster, then every change, until Ctrl-C. Leases are not copied.")
        {
            destination, prefix, destinationPrefix, none, revision, most, user, password, authority, certificate, key, plain,
        }.Does(async (context, cancellationToken) =>
        {
            ParseResult parsed = context.Parsed;
            (string? name, string? secret) = ConnectionOptions.Who(parsed.GetValue(user), parsed.GetValue(password), ClientAction.AskPassword);
            var there = new ConnectionSettings
            {
                Endpoints = ConnectionOptions.ParseEndpoints(
                    parsed.GetRequiredValue(destination), tls: parsed.GetValue(authority) is not null || parsed.GetValue(certificate) is not null),
                Timeout = context.Connection.Settings.Timeout,
                AuthorityFile = parsed.GetValue(authority),
                CertificateFile = parsed.GetValue(certificate),
                KeyFile = parsed.GetValue(key),
                User = name,
                Password = new Secret(secret ?? string.Empty),
            };
            ByteString from = parsed.GetValue(prefix) ?? ByteString.Empty;
            ByteString to = parsed.GetValue(none) ? ByteString.Empty : parsed.GetValue(destinationPrefix) ?? from;
            await using VecheClient source = Clients.Open(context.Connection.Settings);
            await using VecheClient target = Clients.Open(there);
            var mirror = new Mirror(source, target, from.ToByteArray(), to.ToByteArray(), parsed.GetValue(most), context.Error.WriteLine);
            await RunAsync(context.Output, mirror, parsed.GetValue(revision), cancellationToken).ConfigureAwait(false);
        });
    }

    private static async Task RunAsync(Output output, Mirror mirror, long revision, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(BetweenReports);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task reports = ReportAsync(output, mirror, timer, ended.Token);
        try
        {
            long copied = await mirror.CopyAsync(revision, cancellationToken).ConfigureAwait(false);
            Tell(output, mirror);
            await mirror.FollowAsync(copied, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // That is how it ends.
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await reports.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task ReportAsync(Output output, Mirror mirror, PeriodicTimer timer, CancellationToken cancellationToken)
    {
        while (await timer.WaitForNextTickAsync(cancellationToken).ConfigureAwait(false))
        {
            Tell(output, mirror);
        }
    }

    private static void Tell(Output output, Mirror mirror)
    {
        switch (output.Format)
        {
            case OutputFormat.Json:
                output.WriteJson(new MirroredShape(mirror.Changes, mirror.Revision), OutputJson.Lines.MirroredShape);
                break;
            case OutputFormat.Table:
                output.WriteLine($"{Texts.Number(mirror.Changes)} changes copied, up to revision {Texts.Number(mirror.Revision)}");
                break;
            default:
                output.WriteLine(Texts.Number(mirror.Changes));
                break;
        }
    }
}

/// <summary>How far a mirror is, as JSON: changes that were copied, and the revision of the source that it is at.</summary>
internal sealed record MirroredShape(long Changes, long Revision);
