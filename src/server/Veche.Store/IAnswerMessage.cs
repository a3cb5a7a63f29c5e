using System.Buffers;
using Veche.Api;

namespace Veche.Store;

/// <summary>An answer as the bytes of one message that are made piece by piece, so that its length costs no memory.</summary>
internal interface IAnswerMessage : IDisposable
{
    /// <summary>The header, of which only the revision is set; whatever else it is to say must be there before <see cref="Measure"/>.</summary>
    ResponseHeader Header { get; }

    /// <summary>Walks over what is asked for, and returns the length of the message, in bytes. To be called once.</summary>
    long Measure();

    /// <summary>Writes the next piece; false when it was the last.</summary>
    /// <param name="into">Where.</param>
    /// <param name="maxBytes">About so many bytes, and never none.</param>
    bool WriteNext(IBufferWriter<byte> into, int maxBytes);
}
