using System.CommandLine;
using Veche.Api;
using Veche.Cli.Client;
using Veche.Remote;
using Veche.Server.Standby.Etcd;

namespace Veche.Cli.Upkeep;

/// <summary><c>veche alarm</c>.</summary>
internal static class AlarmCommand
{
    public static Command Create() =>
        new("alarm", "Show and clear alarms. A member raises one when it is out of space (NOSPACE) or its data differs (CORRUPT).")
        {
            new Command("list", "List the active alarms.")
                .Does(static async (context, cancellationToken) =>
                    Tell(context, await AskAsync(context, new AlarmRequest(), cancellationToken).ConfigureAwait(false))),
            new Command("disarm", "Clear all alarms, after their causes are fixed.").Does(static async (context, cancellationToken) =>
            {
                List<AlarmMember> turnedOff = [];
                IReadOnlyList<AlarmMember> alarms = await AskAsync(context, new AlarmRequest(), cancellationToken).ConfigureAwait(false);
                if (alarms.Any(static alarm => FenceAlarm.IsFence(alarm.MemberID)))
                {
                    throw new CommandFailedException(ExitCode.Refused, $"nothing was disarmed: {FenceAlarm.Warning}");
                }

                foreach (AlarmMember alarm in alarms)
                {
                    // One by one: the API has no word for all of them.
                    turnedOff.AddRange(await AskAsync(
                        context,
                        new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberID, Alarm = alarm.Alarm },
                        cancellationToken).ConfigureAwait(false));
                }

                Tell(context, turnedOff);
            }),
        };

    /// <summary>To turn one off twice is to turn it off, so another member may be asked again.</summary>
    private static async Task<IReadOnlyList<AlarmMember>> AskAsync(ClientContext context, AlarmRequest request, CancellationToken cancellationToken) =>
        (await context.Connection.ReadAsync(
            (member, options) => new Maintenance.MaintenanceClient(member).AlarmAsync(request, options),
            Need.Root,
            cancellationToken).ConfigureAwait(false)).Alarms;

    private static void Tell(ClientContext context, IReadOnlyList<AlarmMember> alarms)
    {
        switch (context.Output.Format)
        {
            case OutputFormat.Json:
                context.Output.WriteJson(
                    new AlarmsShape(alarms.Select(static alarm => new AlarmShape(Texts.Id(alarm.MemberID), Name(alarm)))), OutputJson.Lines.AlarmsShape);
                break;
            case OutputFormat.Table when alarms.Count == 0:
                context.Output.WriteLine("no alarm was active");
                break;
            case OutputFormat.Table:
                context.Output.WriteTable(["member", "alarm"], alarms.Select(static alarm => (string[])[Texts.Id(alarm.MemberID), Name(alarm)]));
                break;
            default:
                foreach (AlarmMember alarm in alarms)
                {
                    context.Output.WriteLine($"memberID:{alarm.MemberID} alarm:{Name(alarm)} ");
                }

                break;
        }
    }

    private static string Name(AlarmMember alarm) => alarm.Alarm.ToString().ToUpperInvariant();
}

/// <summary>Alarms as JSON.</summary>
internal sealed record AlarmsShape(IEnumerable<AlarmShape> Alarms);

/// <summary>One alarm, and who raised it.</summary>
internal sealed record AlarmShape(string Member, string Alarm);
