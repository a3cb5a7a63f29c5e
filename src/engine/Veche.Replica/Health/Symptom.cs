namespace Veche.Replica.Health;

/// <summary>Tells a condition that persists from a hiccup, with a leaky bucket. One that comes and goes persists too, if it holds often enough.</summary>
/// <param name="thresholdNs">How long it must hold.</param>
/// <param name="recoveryNs">How long it must then be absent.</param>
/// <param name="drainDivisor">The bucket drains so many times more slowly than it fills.</param>
internal sealed class Symptom(long thresholdNs, long recoveryNs, int drainDivisor = 8)
{
    private long _levelNs;
    private long _absentNs;

    public bool Persists { get; private set; }

    public void Observe(bool holds, long elapsedNs)
    {
        _levelNs = Math.Clamp(_levelNs + (holds ? elapsedNs : -elapsedNs / drainDivisor), 0, thresholdNs);
        _absentNs = holds ? 0 : _absentNs + elapsedNs;
        Persists = _absentNs < recoveryNs && (Persists || _levelNs == thresholdNs);
    }
}
