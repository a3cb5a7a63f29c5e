using System.CommandLine;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Remote;

namespace Veche.Cli.Users;

/// <summary><c>veche auth</c>.</summary>
internal static class AuthCommand
{
    public static Command Create() => new("auth", "Turn authentication on or off, or show whether it is on.")
    {
        new Command("enable", "Turn authentication on: every client must log in. Needs a user root with the role root.")
            .Does(static async (context, cancellationToken) =>
            {
                await context.Connection.WriteAsync(
                    static (member, options) => new Auth.AuthClient(member).AuthEnableAsync(new AuthEnableRequest(), options),
                    Need.Root,
                    cancellationToken).ConfigureAwait(false);
                NameOutput.Done(context.Output, "Authentication Enabled");
            }),
        new Command("disable", "Turn authentication off: every client may do everything.").Does(static async (context, cancellationToken) =>
        {
            await context.Connection.WriteAsync(
                static (member, options) => new Auth.AuthClient(member).AuthDisableAsync(new AuthDisableRequest(), options),
                Need.Root,
                cancellationToken).ConfigureAwait(false);
            NameOutput.Done(context.Output, "Authentication Disabled");
        }),
        new Command("status", "Show whether authentication is on.").Does(static async (context, cancellationToken) =>
        {
            AuthStatusResponse response = await context.Connection.ReadAsync(
                static (member, options) => new Auth.AuthClient(member).AuthStatusAsync(new AuthStatusRequest(), options),
                Need.Root,
                cancellationToken).ConfigureAwait(false);
            if (context.Output.Format == OutputFormat.Json)
            {
                context.Output.WriteJson(new AuthShape(response.Enabled, response.AuthRevision), OutputJson.Lines.AuthShape);
                return;
            }

            context.Output.WriteLine($"Authentication Status: {(response.Enabled ? "true" : "false")}");
            context.Output.WriteLine($"AuthRevision: {response.AuthRevision}");
        }),
    };
}
