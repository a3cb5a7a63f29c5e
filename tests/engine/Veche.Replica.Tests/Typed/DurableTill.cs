using Veche.Raft;
using Veche.Replica.Integrity;

namespace Veche.Replica.Tests.Typed;

/// <summary>A total in a store that notes its commits. A negative amount throws, and so does an empty image.</summary>
internal sealed class DurableTill : DurableStateMachine
{
    public DurableTill(byte[]? checkpoint = null)
        : base(DepositFormats.Default)
    {
        Handle("deposit", (Deposit deposit) => Total += deposit.Amount < 0 ? throw new OverflowException() : deposit.Amount);
        if (checkpoint is not null)
        {
            Resume(checkpoint);
        }
    }

    public int Total { get; private set; }

    public List<byte[]> Commits { get; } = [];

    public bool IsFull { get; set; }

    public void SaveTo(Stream destination) => Save(destination);

    protected override void Commit(byte[] checkpoint) => Commits.Add(IsFull ? throw new IOException("The disk is full.") : checkpoint);

    protected override IStateImage OpenImage() => new Image(Applied, (byte)Total);

    protected override void Load(Stream source) => Total = new BinaryReader(source).ReadByte();

    private sealed record Image(LogPosition Applied, byte Total) : IStateImage, IHashedImage
    {
        public Dictionary<string, ulong> HashParts(CancellationToken cancellationToken) => new() { [".total"] = Total };

        public void WriteTo(Stream destination) => destination.WriteByte(Total);

        public void Dispose()
        {
            // Nothing is pinned.
        }
    }
}
