namespace Veche.Server.Options.Binding;

/// <summary>What etcd 3.6 and 3.7 turn on and off by <c>--feature-gates</c>. Earlier versions have a flag for each.</summary>
internal sealed class FeatureGates
{
    private const string Setting = "feature-gates";
    private const string AllAlpha = "AllAlpha";

    /// <summary>Those of etcd 3.7, which has all of 3.6's; true for the ones that <see cref="AllAlpha"/> includes.</summary>
    private static readonly Dictionary<string, bool> Known = new(StringComparer.Ordinal)
    {
        [AllAlpha] = false,
        ["AllBeta"] = false,
        ["CompactHashCheck"] = true,
        ["FastLeaseKeepAlive"] = false,
        ["InitialCorruptCheck"] = true,
        ["LeaseCheckpoint"] = true,
        ["LeaseCheckpointPersist"] = true,
        ["PriorityRequest"] = true,
        ["SetMemberLocalAddr"] = true,
        ["StopGRPCServiceOnDefrag"] = true,
        ["TxnModeWriteWithSharedBuffer"] = false,
    };

    private readonly SettingValues _values;
    private readonly Dictionary<string, bool> _given = new(StringComparer.Ordinal);

    /// <exception cref="OptionException">There is no such feature, or it is neither true nor false.</exception>
    public FeatureGates(SettingValues values)
    {
        _values = values;
        foreach (string gate in values.List(Setting, []))
        {
            string[] parts = gate.Split('=', StringSplitOptions.TrimEntries);
            if (parts.Length != 2 || !Known.ContainsKey(parts[0]) || ParseSwitch(parts[1]) is not { } isOn)
            {
                throw new OptionException($"{values.Shown(Setting)} has '{gate}'; "
                    + $"it should look like CompactHashCheck=true and name one of {string.Join(", ", Known.Keys)}");
            }

            _given[parts[0]] = isOn;
        }
    }

    /// <summary>Whether a feature that is off by default is on.</summary>
    public bool IsOn(string feature) => _given.GetValueOrDefault(feature, Known[feature] && _given.GetValueOrDefault(AllAlpha));

    /// <summary>The same for a feature that earlier versions had a flag for.</summary>
    /// <param name="feature">Its name.</param>
    /// <param name="flag">Its flag in earlier versions.</param>
    /// <exception cref="OptionException">The two say different things.</exception>
    public bool IsOn(string feature, string flag)
    {
        bool byFlag = _values.Switch(flag);
        if (!_given.TryGetValue(feature, out bool byGate))
        {
            return _values.Has(flag) ? byFlag : IsOn(feature);
        }

        return !_values.Has(flag) || byFlag == byGate
            ? byGate
            : throw new OptionException($"{_values.Shown(flag)} and {feature} in {_values.Shown(Setting)} are the same setting "
                + "and have different values; give only one");
    }

    /// <summary>The forms that Go takes.</summary>
    private static bool? ParseSwitch(string text) => text.ToUpperInvariant() switch
    {
        "TRUE" or "T" or "1" => true,
        "FALSE" or "F" or "0" => false,
        _ => null,
    };
}
