namespace Veche.Server.Http2;

/// <summary>The error code of RST_STREAM and GOAWAY (RFC 9113, 7).</summary>
internal enum Http2Error
{
    NoError = 0,
    ProtocolError = 1,
    InternalError = 2,
    FlowControlError = 3,
    StreamClosed = 5,
    FrameSizeError = 6,
    RefusedStream = 7,
    Cancel = 8,
    CompressionError = 9,
    EnhanceYourCalm = 11,
}

/// <summary>A connection error (RFC 9113, 5.4.1): the connection sends GOAWAY and closes.</summary>
internal sealed class Http2Exception(Violation violation) : Exception(violation.ToString())
{
    public Violation Violation => violation;
}
