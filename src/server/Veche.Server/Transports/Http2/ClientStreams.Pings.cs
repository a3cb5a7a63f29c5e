namespace Veche.Server.Http2;

/// <summary>
/// Answers the client's PINGs. gRPC's Go client sends one after each response to estimate the bandwidth-delay product (BDP), unless its last one is still
/// unanswered. Each costs the member a wake-up, a read and a write. So that answer waits while too little data flows for the estimate to matter.
/// </summary>
internal sealed partial class ClientStreams
{
    /// <summary>The client widens its windows only after a sample of two thirds of 64 KiB.</summary>
    public const int BdpSampleBytes = 32 << 10;

    /// <summary>The client averages its first ten round trips, so a late answer among those would slow its windows' growth for long.</summary>
    public const int PromptBdpAcks = 10;

    private long _bdpAcks;
    private long _bytesSinceBdpAck;
    private bool _owesBdpAck;

    /// <summary>Keep-alive PINGs have another payload.</summary>
    public static ReadOnlySpan<byte> BdpPayload => [2, 4, 16, 16, 9, 14, 7, 7];

    /// <summary>Only for the connection's reader, which flushes.</summary>
    public void OnPing(ReadOnlySpan<byte> payload)
    {
        lock (_lock)
        {
            SendOwedAck();
            if (!payload.SequenceEqual(BdpPayload))
            {
                Write(FrameType.Ping, Frame.Ack, 0, payload);
                return;
            }

            _owesBdpAck = true;
            if (_bdpAcks < PromptBdpAcks || _bytesSinceBdpAck >= BdpSampleBytes)
            {
                SendOwedAck();
            }
        }
    }

    /// <summary>Writes the answer that waits, if there is one.</summary>
    public void SendOwedAck()
    {
        lock (_lock)
        {
            if (_owesBdpAck)
            {
                (_owesBdpAck, _bytesSinceBdpAck) = (false, 0);
                _bdpAcks++;
                BdpPayload.CopyTo(_sender.AddFrame(FrameType.Ping, Frame.Ack, 0, BdpPayload.Length));
            }
        }
    }

    private void CountForBdp(int bytes)
    {
        _bytesSinceBdpAck += bytes;
        if (_owesBdpAck && _bytesSinceBdpAck >= BdpSampleBytes)
        {
            SendOwedAck();
        }
    }
}
