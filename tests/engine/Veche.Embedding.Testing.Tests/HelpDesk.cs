using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Veche.Replica;

namespace Veche.Embedding.Testing.Tests;

public enum Bug
{
    None,
    ReadsOnce,
    SavesMilliseconds,
    ParsesInCurrentCulture,
    StaticCache,
    CommandLosesData,
    ResultLosesData,
    ForgetsRareField,
    LoadKeepsOldTickets,
    FreezeSharesTickets,
    LoadLosesComparer,
    LoadCopiesTickets,
    QueryChangesState,
    DependsOnThread,
    SplitsTitleAtLineBreak,
}

internal sealed record Open(string Customer, string Title, string Hours, DateTimeOffset At) : ICommand<int>
{
    [JsonIgnore]
    public bool IsUrgent { get; init; }
}

internal sealed record Advance(int Id) : ICommand<Progress>;

internal sealed record Progress(int Stage, bool IsEscalated)
{
    [JsonIgnore]
    public string? Note { get; init; }
}

[JsonSerializable(typeof(Open))]
[JsonSerializable(typeof(Advance))]
[JsonSerializable(typeof(Progress))]
internal sealed partial class HelpDeskFormats : JsonSerializerContext;

/// <summary>A state machine with one planted bug, or none. It always has a harmless cache and harmless static fields.</summary>
internal sealed class HelpDesk : TypedStateMachine
{
    private const int EscalationStage = 7;

    private static readonly Dictionary<string, decimal> Rates = new() { ["standard"] = 80 };

    private readonly Dictionary<int, string> _labels = [];
    private readonly Bug _bug;
    private SortedDictionary<int, Ticket> _tickets = [];
    private Dictionary<string, Ticket> _latest = new(StringComparer.OrdinalIgnoreCase);

    public HelpDesk(Bug bug)
        : base(HelpDeskFormats.Default)
    {
        _bug = bug;
        Handle<Open, int>("open", Apply);
        Handle<Advance, Progress>("advance", Apply);
    }

    public static Simulator<HelpDesk> Simulate(Bug bug) => Simulator.For(() => new HelpDesk(bug))
        .Commands(client => client.Random.Next(3) > 0
            ? new Advance(client.Random.Next(1, 12))
            : new Open(client.Pick("ann", "bob"), client.Text(), client.Pick("1", "2.5"), client.Now) { IsUrgent = bug == Bug.CommandLosesData })
        .Query("tickets", static desk => desk.List());

    public object List()
    {
        if (_bug == Bug.QueryChangesState && _tickets.TryGetValue(1, out Ticket? first))
        {
            first.Stage++;
        }

        return (_tickets.Values.Select(static one => (one.Title, one.Cost, one.At)).ToArray(),
            _latest.ToDictionary(static one => one.Key, static one => one.Value.Stage));
    }

    protected override Action<Stream> Freeze()
    {
        Ticket[] tickets = [.. _tickets.Values.Select(ticket => _bug == Bug.FreezeSharesTickets ? ticket : ticket with { })];
        return destination =>
        {
            byte[] json = JsonSerializer.SerializeToUtf8Bytes(tickets.Select(ticket => _bug switch
            {
                Bug.SavesMilliseconds => ticket with { At = DateTimeOffset.FromUnixTimeMilliseconds(ticket.At.ToUnixTimeMilliseconds()) },
                Bug.ForgetsRareField => ticket with { IsEscalated = false },
                Bug.SplitsTitleAtLineBreak => ticket with { Title = ticket.Title.Split('\n')[0] },
                _ => ticket,
            }));
            destination.Write([.. BitConverter.GetBytes(json.Length), .. json]);
        };
    }

    protected override void Save(Stream destination) => Freeze()(destination);

    protected override void Load(Stream source)
    {
        byte[] json = new byte[new BinaryReader(source).ReadInt32()];
        source.ReadAtLeast(json, _bug == Bug.ReadsOnce ? 1 : json.Length);
        _tickets = _bug == Bug.LoadKeepsOldTickets ? _tickets : [];
        _latest = new(_bug == Bug.LoadLosesComparer ? null : StringComparer.OrdinalIgnoreCase);
        foreach (Ticket ticket in JsonSerializer.Deserialize<Ticket[]>(json)!)
        {
            _tickets.TryAdd(ticket.Id, ticket);
            _latest[ticket.Customer] = _bug == Bug.LoadCopiesTickets ? ticket with { } : ticket;
        }
    }

    private int Apply(Open open)
    {
        decimal hours = decimal.TryParse(open.Hours, _bug == Bug.ParsesInCurrentCulture ? null : CultureInfo.InvariantCulture, out decimal parsed) ? parsed : 0;
        string title = _bug switch
        {
            Bug.StaticCache => Titles.FirstOf(open.Customer, open.Title),
            Bug.DependsOnThread => $"{open.Title} ({Environment.CurrentManagedThreadId})",
            _ => open.Title,
        };
        int id = _tickets.Count + 1;
        _labels[id] = $"{id}: {title}";
        _tickets[id] = _latest[open.Customer] = new Ticket(id, open.Customer, title, hours * Rates["standard"], open.At);
        return id;
    }

    private Progress Apply(Advance advance)
    {
        if (!_tickets.TryGetValue(advance.Id, out Ticket? ticket))
        {
            return new Progress(0, IsEscalated: false) { Note = _bug == Bug.ResultLosesData ? "no such ticket" : null };
        }

        var progress = new Progress(++ticket.Stage, ticket.IsEscalated);
        ticket.IsEscalated = ticket.Stage == EscalationStage;
        return progress;
    }

    private sealed record Ticket(int Id, string Customer, string Title, decimal Cost, DateTimeOffset At)
    {
        public int Stage { get; set; }

        public bool IsEscalated { get; set; }
    }

    private static class Titles
    {
        private static readonly Dictionary<string, string> First = [];

        public static string FirstOf(string customer, string title) => First.TryAdd(customer, title) ? title : First[customer];
    }
}
