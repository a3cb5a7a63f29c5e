using Veche.Proxy.Calls;
using Veche.Proxy.Members;

namespace Veche.Proxy.Leases;

/// <summary>Finds the stream for a client's keep-alives.</summary>
internal sealed class KeepAliveHub(MemberPool members, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Caller, KeepAliveLine> _lines = [];

    public KeepAliveLine Enter(Caller caller)
    {
        lock (_lock)
        {
            if (!_lines.TryGetValue(caller, out KeepAliveLine? line) || line.HasEnded)
            {
                _lines[caller] = line = new KeepAliveLine(members, caller, time);
                _ = Task.Run(line.RunAsync);
            }

            line.Users++;
            return line;
        }
    }

    /// <summary>The stream ends with the last client that uses it.</summary>
    public void Leave(Caller caller, KeepAliveLine line)
    {
        lock (_lock)
        {
            if (--line.Users == 0)
            {
                line.End();
                if (_lines.TryGetValue(caller, out KeepAliveLine? current) && current == line)
                {
                    _lines.Remove(caller);
                }
            }
        }
    }
}
