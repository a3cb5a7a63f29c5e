using Veche.Hosting;
using Veche.Raft;

namespace Veche.Embedding;

/// <summary>A replicated database, as the routes for operators see it.</summary>
internal interface ISqlDatabase
{
    const int MaxScriptBytes = 16 << 20;

    /// <summary>The member that has the write turn; none when it is free.</summary>
    MemberId Writer { get; }

    long Bytes { get; }

    /// <summary>Runs statements as one transaction, and writes lines of JSON. A failure after the first line is a line too, and throws nothing.</summary>
    /// <exception cref="ArgumentException">A statement has failed or is not allowed. Nothing has changed.</exception>
    /// <exception cref="RefusedException">The database cannot be used now. Nothing has changed.</exception>
    /// <exception cref="OutcomeUnknownException">The commit was not confirmed.</exception>
    Task RunAsync(ReadOnlyMemory<byte> script, bool writes, Stream results, CancellationToken cancellationToken);
}
