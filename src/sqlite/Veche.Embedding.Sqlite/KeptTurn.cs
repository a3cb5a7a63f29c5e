namespace Veche.Embedding.Sqlite;

/// <summary>
/// While it exists, the member keeps the write turn between its transactions, so that no other member writes. It flows into all code that its creator calls.
/// </summary>
internal sealed class KeptTurn : IDisposable
{
    private static readonly AsyncLocal<KeptTurn?> Current = new();

    private volatile DatabaseMember? _member;

    /// <summary>Takes over the member's <see cref="DatabaseMember.Setup"/>, which the caller holds.</summary>
    public KeptTurn(DatabaseMember member)
    {
        (_member, Current.Value) = (member, this);
        member.Writes.KeepTurn(true);
    }

    /// <summary>Once it is set, that code's transactions fail in any other turn.</summary>
    public long? Turn { get; set; }

    /// <summary>Null outside one. A task that has outlived it is an ordinary writer again.</summary>
    public static KeptTurn? Of(DatabaseMember member) => Current.Value is { } kept && kept._member == member ? kept : null;

    public void Dispose()
    {
        DatabaseMember? member = Interlocked.Exchange(ref _member, null);
        member?.Writes.KeepTurn(false);
        member?.Setup.Release();
    }
}
