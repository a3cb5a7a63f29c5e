using Veche.Lab.Clients;

namespace Veche.Lab.Systems;

/// <summary>Keys and values as a server has them; what most systems do with a request once it may be done.</summary>
internal sealed class State
{
    private readonly Dictionary<string, string> _values = new(StringComparer.Ordinal);

    public IReadOnlyDictionary<string, string> Values => _values;

    public void Set(string key, string value) => _values[key] = value;

    public void Remove(string key) => _values.Remove(key);

    public void Clear() => _values.Clear();

    /// <summary>False for a compare-and-set that expects another value than the one that is here.</summary>
    public bool Fits(Request request) => request.Kind != RequestKind.CompareAndSet || _values.GetValueOrDefault(request.Key) == request.Expected;

    /// <summary>Does what a record of a log says, if what it expects is here.</summary>
    public bool Apply(LogRecord record)
    {
        bool fits = record.If is not { } condition || _values.GetValueOrDefault(record.Key) == condition.Expected;
        if (fits && record.Key.Length > 0)
        {
            _values[record.Key] = record.Value;
        }

        return fits;
    }

    /// <summary>Answers a read from what is here.</summary>
    public Answer Read(Request request) => request.Kind == RequestKind.ReadAll ? Answer.Of(_values) : Answer.Of(_values.GetValueOrDefault(request.Key));
}
