namespace Veche.Proxy.Watching;

/// <summary>A client wants to know up to which revision it has been given everything. Each stream to the cluster that serves it has to say so.</summary>
internal sealed class ProgressQuestion(ClientStream stream, int lines)
{
    public ClientStream Stream => stream;

    /// <summary>Which watch is served by what has changed since: then the answers do not belong together.</summary>
    public long Arrangement { get; } = stream.Arrangement;

    public int Left { get; set; } = lines;

    public long Revision { get; set; } = long.MaxValue;
}
