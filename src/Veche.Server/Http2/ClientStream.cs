using Veche.Server.Direct;

namespace Veche.Server.Http2;

/// <summary>One stream of a client's connection: a request and its answer. Its fields belong to <see cref="ClientStreams"/>, under its lock.</summary>
internal sealed class ClientStream(int id)
{
    public int Id => id;

    /// <summary>The call, when it is answered directly; null for one that Kestrel has.</summary>
    public DirectCall? Call { get; set; }

    /// <summary>What the stream is called on the connection to Kestrel; 0 when it is not there.</summary>
    public int OrdinaryId { get; set; }

    /// <summary>Done when Kestrel's first headers have been written; null unless the stream's data was taken back from Kestrel.</summary>
    public TaskCompletionSource? Begun { get; set; }

    /// <summary>Its data comes from Kestrel, which needs to know what the client has room for.</summary>
    public bool IsRelayed => OrdinaryId != 0 && Begun is null;

    /// <summary>The last headers have been sent, or wait.</summary>
    public bool HasLastHeaders { get; set; }

    /// <summary>No data may be added.</summary>
    public bool TakesNoMore => IsClosed || HasLastHeaders;

    /// <summary>Nothing more comes from the client.</summary>
    public bool HasReceivedAll { get; set; }

    /// <summary>Nothing more goes to the client.</summary>
    public bool HasSentAll { get; set; }

    /// <summary>It has ended, one way or another, and is forgotten.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Bytes of data that the client has room for.</summary>
    public long Room { get; set; }

    /// <summary>What the client has no room for yet, in order; null when there was never any.</summary>
    public Queue<Outgoing>? Waiting { get; set; }

    /// <summary>It waits until the client has room on its connection.</summary>
    public bool IsInLine { get; set; }

    /// <summary>Done when nothing waits any more.</summary>
    public TaskCompletionSource? Emptied { get; set; }

    /// <summary>Something to be sent: data, or a block of headers.</summary>
    internal sealed class Outgoing(byte[] bytes, bool isData, bool isLast)
    {
        public bool IsData => isData;

        public bool IsLast => isLast;

        /// <summary>What of it was not sent yet.</summary>
        public ReadOnlyMemory<byte> Rest { get; set; } = bytes;
    }
}
