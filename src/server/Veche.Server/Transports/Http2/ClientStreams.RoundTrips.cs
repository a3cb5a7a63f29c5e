namespace Veche.Server.Http2;

/// <summary>Round trips to the client. One PING is on its way at a time, because clients close a connection that floods them.</summary>
internal sealed partial class ClientStreams
{
    private TaskCompletionSource? _pingSent;
    private TaskCompletionSource? _pingNext;

    /// <summary>Tells these from keep-alive PINGs.</summary>
    private static ReadOnlySpan<byte> RoundTripPayload => "caughtup"u8;

    /// <summary>Completes when the member has handled every frame that the client wrote before now. It never completes if the connection ends first.</summary>
    public Task RoundTripAsync()
    {
        Task answered;
        lock (_lock)
        {
            answered = (_pingNext ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            SendPingIfDue();
        }

        Flush();
        return answered;
    }

    /// <summary>The client has answered a PING. Only for the connection's reader, which flushes.</summary>
    public void OnPingAck(ReadOnlySpan<byte> payload)
    {
        if (!payload.SequenceEqual(RoundTripPayload))
        {
            return;
        }

        lock (_lock)
        {
            _pingSent?.SetResult();
            _pingSent = null;
            SendPingIfDue();
        }
    }

    private void SendPingIfDue()
    {
        if (_pingSent is null && _pingNext is not null)
        {
            (_pingSent, _pingNext) = (_pingNext, null);
            Write(FrameType.Ping, 0, 0, RoundTripPayload);
        }
    }
}
