using static Veche.Server.Http2.Http2Error;

namespace Veche.Server.Http2;

/// <summary>Every way in which a client can break the protocol, with the error code and the section that states the rule.</summary>
/// <param name="Error">The code that the client gets.</param>
/// <param name="Reason">What the client did.</param>
/// <param name="Section">Where the rule stands.</param>
internal sealed record Violation(Http2Error Error, string Reason, string Section)
{
    // Connection errors.
    public static readonly Violation InvalidPreface = new(ProtocolError, "invalid connection preface", "RFC 9113, 3.4");
    public static readonly Violation SettingsNotFirst = new(ProtocolError, "the first frame is not SETTINGS", "RFC 9113, 3.4");
    public static readonly Violation FrameTooLarge = new(FrameSizeError, "frame larger than SETTINGS_MAX_FRAME_SIZE", "RFC 9113, 4.2");
    public static readonly Violation FieldBlockInterrupted = new(ProtocolError, "another frame inside a field block", "RFC 9113, 4.3");
    public static readonly Violation DataOnIdleStream = new(ProtocolError, "DATA on an idle stream", "RFC 9113, 5.1");
    public static readonly Violation WindowUpdateOnIdleStream = new(ProtocolError, "WINDOW_UPDATE on an idle stream", "RFC 9113, 5.1");
    public static readonly Violation EvenStreamId = new(ProtocolError, "HEADERS with an even stream identifier", "RFC 9113, 5.1.1");
    public static readonly Violation StreamIdReused = new(ProtocolError, "a request whose stream identifier does not increase", "RFC 9113, 5.1.1");
    public static readonly Violation DataWithoutStream = new(ProtocolError, "DATA on stream 0", "RFC 9113, 6.1");
    public static readonly Violation PaddingTooLong = new(ProtocolError, "padding longer than its frame", "RFC 9113, 6.1");
    public static readonly Violation HeadersWithoutStream = new(ProtocolError, "HEADERS on stream 0", "RFC 9113, 6.2");
    public static readonly Violation PriorityWithoutStream = new(ProtocolError, "PRIORITY on stream 0", "RFC 9113, 6.3");
    public static readonly Violation ResetWithoutStream = new(ProtocolError, "RST_STREAM on stream 0", "RFC 9113, 6.4");
    public static readonly Violation ResetLength = new(FrameSizeError, "RST_STREAM whose length is not 4", "RFC 9113, 6.4");
    public static readonly Violation SettingsOnStream = new(ProtocolError, "SETTINGS on a stream", "RFC 9113, 6.5");
    public static readonly Violation SettingsLength = new(FrameSizeError, "SETTINGS whose length is not a multiple of 6", "RFC 9113, 6.5");
    public static readonly Violation SettingsAckWithPayload = new(FrameSizeError, "SETTINGS acknowledgement with a payload", "RFC 9113, 6.5");
    public static readonly Violation InvalidEnablePush = new(ProtocolError, "SETTINGS_ENABLE_PUSH is neither 0 nor 1", "RFC 9113, 6.5.2");
    public static readonly Violation InvalidInitialWindow = new(FlowControlError, "SETTINGS_INITIAL_WINDOW_SIZE above 2^31-1", "RFC 9113, 6.5.2");
    public static readonly Violation InvalidMaxFrameSize = new(ProtocolError, "SETTINGS_MAX_FRAME_SIZE out of range", "RFC 9113, 6.5.2");
    public static readonly Violation PingOnStream = new(ProtocolError, "PING on a stream", "RFC 9113, 6.7");
    public static readonly Violation PingLength = new(FrameSizeError, "PING whose length is not 8", "RFC 9113, 6.7");
    public static readonly Violation GoAwayOnStream = new(ProtocolError, "GOAWAY on a stream", "RFC 9113, 6.8");
    public static readonly Violation GoAwayLength = new(FrameSizeError, "GOAWAY shorter than 8 bytes", "RFC 9113, 6.8");
    public static readonly Violation WindowUpdateLength = new(FrameSizeError, "WINDOW_UPDATE whose length is not 4", "RFC 9113, 6.9");
    public static readonly Violation ZeroConnectionIncrement = new(ProtocolError, "WINDOW_UPDATE of 0 for the connection", "RFC 9113, 6.9");
    public static readonly Violation ConnectionWindowOverflow = new(FlowControlError, "connection window above 2^31-1", "RFC 9113, 6.9.1");
    public static readonly Violation SettingsOverflowWindow = new(FlowControlError, "SETTINGS raise a stream window above 2^31-1", "RFC 9113, 6.9.2");
    public static readonly Violation UnexpectedContinuation = new(ProtocolError, "CONTINUATION without an open field block", "RFC 9113, 6.10");
    public static readonly Violation PushPromise = new(ProtocolError, "PUSH_PROMISE from a client", "RFC 9113, 8.4");
    public static readonly Violation FieldBlockTooLarge = new(EnhanceYourCalm, "field block too large to buffer", "RFC 9113, 10.5.1");
    public static readonly Violation UnknownIndex = new(CompressionError, "HPACK index outside the tables", "RFC 7541, 2.3.3");
    public static readonly Violation LateTableSizeUpdate = new(CompressionError, "HPACK table size update after a field", "RFC 7541, 4.2");
    public static readonly Violation InvalidInteger = new(CompressionError, "HPACK integer truncated or too large", "RFC 7541, 5.1");
    public static readonly Violation TruncatedString = new(CompressionError, "HPACK string longer than its field block", "RFC 7541, 5.2");
    public static readonly Violation InvalidHuffmanCode = new(CompressionError, "Huffman string with EOS or invalid padding", "RFC 7541, 5.2");
    public static readonly Violation TableSizeTooLarge = new(CompressionError, "HPACK table size above SETTINGS_HEADER_TABLE_SIZE", "RFC 7541, 6.3");

    // Stream errors. The two of PRIORITY are connection errors on an idle stream, which must not be reset.
    public static readonly Violation FrameAfterEndStream = new(StreamClosed, "DATA or HEADERS after END_STREAM", "RFC 9113, 5.1");
    public static readonly Violation FrameOnClosedStream = new(StreamClosed, "DATA on a closed stream", "RFC 9113, 5.1");
    public static readonly Violation TooManyStreams = new(RefusedStream, "more streams than SETTINGS_MAX_CONCURRENT_STREAMS", "RFC 9113, 5.1.2");
    public static readonly Violation SelfDependency = new(ProtocolError, "a stream that depends on itself", "RFC 7540, 5.3.1");
    public static readonly Violation PriorityLength = new(FrameSizeError, "PRIORITY whose length is not 5", "RFC 9113, 6.3");
    public static readonly Violation ZeroStreamIncrement = new(ProtocolError, "WINDOW_UPDATE of 0 for a stream", "RFC 9113, 6.9");
    public static readonly Violation StreamWindowOverflow = new(FlowControlError, "stream window above 2^31-1", "RFC 9113, 6.9.1");
    public static readonly Violation StreamWindowExceeded = new(FlowControlError, "DATA beyond the stream's window", "RFC 9113, 6.9.1");
    public static readonly Violation TrailersWithoutEndStream = new(ProtocolError, "trailers without END_STREAM", "RFC 9113, 8.1");
    public static readonly Violation PseudoHeaderInTrailers = new(ProtocolError, "pseudo-header field in trailers", "RFC 9113, 8.1");
    public static readonly Violation InvalidContentLength = new(ProtocolError, "content-length repeated or not a number", "RFC 9113, 8.1.1");
    public static readonly Violation WrongContentLength = new(ProtocolError, "content-length differs from the DATA", "RFC 9113, 8.1.1");
    public static readonly Violation InvalidFieldName = new(ProtocolError, "field name empty, in upper case or not a token", "RFC 9113, 8.2.1");
    public static readonly Violation InvalidFieldValue = new(ProtocolError, "NUL, CR or LF in a field value", "RFC 9113, 8.2.1");
    public static readonly Violation ConnectionSpecificField = new(ProtocolError, "connection-specific field", "RFC 9113, 8.2.2");
    public static readonly Violation UnknownPseudoHeader = new(ProtocolError, "pseudo-header field that no request has", "RFC 9113, 8.3");
    public static readonly Violation LatePseudoHeader = new(ProtocolError, "pseudo-header field after a regular field", "RFC 9113, 8.3");
    public static readonly Violation RepeatedPseudoHeader = new(ProtocolError, "repeated pseudo-header field", "RFC 9113, 8.3");
    public static readonly Violation MissingPseudoHeader = new(ProtocolError, ":method, :scheme or :path missing or empty", "RFC 9113, 8.3.1");
    public static readonly Violation TooManyCancelledCalls = new(RefusedStream, "too many reset streams are still being served", "RFC 9113, 10.5");

    /// <summary>Kestrel has ended the fallback connection. The front checks all that it passes on, so this is a bug.</summary>
    public static Violation FallbackFailed(Http2Error error) => new(error, "the fallback connection to Kestrel has failed", "RFC 9113, 5.4.1");

    /// <summary>Ends the connection unless a rule holds.</summary>
    /// <exception cref="Http2Exception">It does not hold.</exception>
    public static void Require(bool rule, Violation otherwise)
    {
        if (!rule)
        {
            throw new Http2Exception(otherwise);
        }
    }

    public override string ToString() => $"{Reason} ({Section})";
}
