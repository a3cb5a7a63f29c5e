namespace Veche.Lab.Play;

/// <summary>A world at a moment, for a person to look at. Times are nanoseconds since it began.</summary>
/// <param name="NowNs">The moment.</param>
/// <param name="Machines">Machines with their processes.</param>
/// <param name="Cuts">Pairs of machines between which nothing passes, in that direction.</param>
/// <param name="InFlight">Messages on their way.</param>
/// <param name="Arrived">The last messages that ended since the view before, newest first.</param>
/// <param name="Traffic">How many messages passed between two machines since the view before.</param>
/// <param name="Writes">The last writes, newest first.</param>
/// <param name="Broken">Promises that are broken as it stands.</param>
/// <param name="Clients">Those who ask.</param>
/// <param name="Story">What happened last, newest first.</param>
/// <param name="Script">What was done, as a script.</param>
/// <param name="End">The last line of that script when it is saved: everything is repaired.</param>
internal sealed record LiveView(
    long NowNs,
    IReadOnlyList<MachineView> Machines,
    IReadOnlyList<int[]> Cuts,
    IReadOnlyList<MessageView> InFlight,
    IReadOnlyList<MessageView> Arrived,
    IReadOnlyList<TrafficView> Traffic,
    IReadOnlyList<WriteView> Writes,
    BrokenView Broken,
    IReadOnlyList<ClientView> Clients,
    IReadOnlyList<StoryView> Story,
    string Script,
    string End);

/// <summary>A machine.</summary>
/// <param name="Number">From 1.</param>
/// <param name="HasPower">False after a loss of power.</param>
/// <param name="IsSlow">Its disk was made slow.</param>
/// <param name="Processes">What runs on it, the database server first.</param>
internal sealed record MachineView(int Number, bool HasPower, bool IsSlow, IReadOnlyList<ProcessView> Processes);

/// <summary>A process.</summary>
/// <param name="Name">What people call it.</param>
/// <param name="Target">What a script calls it.</param>
/// <param name="IsServer">Clients ask it.</param>
/// <param name="State"><c>running</c>, <c>paused</c> or <c>down</c>.</param>
/// <param name="Leads">It takes writes, as far as it knows.</param>
/// <param name="Role">Its role in the system's own word; empty without one.</param>
/// <param name="Term">Its term, epoch, view or timeline, with the system's own word; empty without one.</param>
/// <param name="Copies">Writes that it has.</param>
/// <param name="Unsynced">Those of them that a loss of power would take.</param>
internal sealed record ProcessView(string Name, string Target, bool IsServer, string State, bool Leads, string Role, string Term, int Copies, int Unsynced);

/// <summary>A message between two machines.</summary>
/// <param name="From">The machine that sent it.</param>
/// <param name="To">The machine it is for.</param>
/// <param name="Kind">What class of message it is, for its colour.</param>
/// <param name="Text">Who says what to whom, in the protocol's words.</param>
/// <param name="SentNs">When it was sent.</param>
/// <param name="EndNs">When it arrives; -1 for never.</param>
internal sealed record MessageView(int From, int To, string Kind, string Text, long SentNs, long EndNs);

/// <summary>Messages from one machine to another.</summary>
/// <param name="From">The machine that sent them.</param>
/// <param name="To">The machine they are for.</param>
/// <param name="Kind">What most of them are.</param>
/// <param name="Count">How many arrived.</param>
/// <param name="Lost">How many were lost.</param>
internal sealed record TrafficView(int From, int To, string Kind, int Count, int Lost);

/// <summary>A write, and who has it.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Client">The client's number; 0 for a write of the script.</param>
/// <param name="AskedNs">When it was asked for.</param>
/// <param name="Answer">What the client was told: <c>waiting</c>, <c>done</c>, <c>refused</c> or <c>unknown</c>.</param>
/// <param name="Copies">Of each server, in the order of their machines: 0 does not have it, 1 has it unsynced, 2 has it on disk.</param>
/// <param name="State"><c>lost</c>: it was acknowledged and nobody has it; <c>undone</c>: it was read and nobody has it; <c>alone</c>: it was acknowledged and
/// one server has it; empty otherwise.</param>
/// <param name="Why">How the last copy went; empty while there is one.</param>
internal sealed record WriteView(string Key, int Client, long AskedNs, string Answer, IReadOnlyList<int> Copies, string State, string Why);

/// <summary>Promises that are broken as it stands, without any repair.</summary>
/// <param name="Lost">How many writes were acknowledged and are nowhere.</param>
/// <param name="Undone">How many values were read and are nowhere; also those that were acknowledged.</param>
/// <param name="Stale">How many values a read missed, although they had been acknowledged or read before.</param>
/// <param name="Alone">How many acknowledged writes one server alone has.</param>
/// <param name="Gone">The first of those that are lost or undone.</param>
/// <param name="LastStale">The last stale read, in words; empty without one.</param>
internal sealed record BrokenView(int Lost, int Undone, int Stale, int Alone, IReadOnlyList<WriteView> Gone, string LastStale);

/// <summary>A client.</summary>
/// <param name="Number">It is on the machine of this number.</param>
/// <param name="Waiting">Writes without an answer yet.</param>
/// <param name="Done">Writes that it was told are written.</param>
/// <param name="Refused">Writes that did not happen.</param>
/// <param name="Unknown">Writes of which nobody told it anything.</param>
/// <param name="LastDoneNs">When it was told of success last; -1 for never.</param>
internal sealed record ClientView(int Number, int Waiting, int Done, int Refused, int Unknown, long LastDoneNs);

/// <summary>Something that happened.</summary>
/// <param name="Number">Which it was, from 0.</param>
/// <param name="TimeNs">When.</param>
/// <param name="Text">In words.</param>
internal sealed record StoryView(int Number, long TimeNs, string Text);
