using Veche.Lab.Settings;
using Veche.Lab.Worlds;

namespace Veche.Lab.Systems;

/// <summary>A system whose protocol the laboratory runs.</summary>
internal abstract class LabSystem
{
    /// <summary>As it is named on the command line.</summary>
    public abstract string Name { get; }

    /// <summary>As people name it.</summary>
    public abstract string Title { get; }

    /// <summary>What of it is here and what is not, in a few sentences.</summary>
    public abstract string Scope { get; }

    /// <summary>Its settings, by their official names, with their official defaults.</summary>
    public abstract IReadOnlyList<Setting> Settings { get; }

    /// <summary>The ways of running it that the comparison shows.</summary>
    public abstract IReadOnlyList<Variation> Variations { get; }

    /// <summary>Settings with which a failure is noticed after about so many milliseconds.</summary>
    public abstract IReadOnlyDictionary<string, string> DetectingAfter(long milliseconds);

    /// <summary>Settings with which the surest answer is given, for the last question of a run.</summary>
    public virtual IReadOnlyDictionary<string, string> SurestRead { get; } = new Dictionary<string, string>();

    /// <summary>False where a value cannot be written again, so that there are no registers.</summary>
    public virtual bool HasRegisters => true;

    /// <summary>False where a write cannot depend on what is there.</summary>
    public virtual bool HasCompareAndSet => HasRegisters;

    /// <summary>False where every server takes writes. A script's <c>leader</c> is server 1 then.</summary>
    public virtual bool HasLeader => true;

    /// <summary>More rows for the comparison, which differ from the others only with several data centres.</summary>
    public virtual IReadOnlyList<Variation> DataCentreVariations { get; } = [];

    /// <summary>How these settings change or disable one another.</summary>
    /// <param name="settings">The settings as they were given.</param>
    /// <param name="servers">How many servers there are.</param>
    /// <exception cref="LabException">The system does not start with them.</exception>
    public virtual IEnumerable<Interaction> Interactions(SettingValues settings, int servers) => [];

    /// <summary>How many servers these settings ask for; null where they leave that open.</summary>
    public virtual int? ServersFor(SettingValues settings) => null;

    /// <summary>False when clients with these settings wait for no acknowledgement, and so take a write without an answer for done.</summary>
    public virtual bool AcknowledgesWrites(SettingValues settings) => true;

    /// <summary>Puts the processes on machines.</summary>
    public abstract void Deploy(Deployment deployment);

    /// <summary>The settings of a variation.</summary>
    /// <exception cref="LabException">A setting is unknown, or cannot be that.</exception>
    public SettingValues With(IEnumerable<KeyValuePair<string, string>> changes) => new SettingValues(Settings).With(changes);

    /// <summary>Places the processes, with the settings that take effect.</summary>
    /// <exception cref="LabException">The system does not start like this.</exception>
    internal Deployment Deployed(SettingValues settings, int servers, int dataCentres)
    {
        if (servers < 1 || dataCentres < 1 || dataCentres > servers)
        {
            throw new LabException($"{servers} servers cannot stand in {dataCentres} data centres: each needs at least one");
        }

        SettingValues effective = settings.With(Interactions(settings, servers).SelectMany(static interaction => interaction.Overrides));
        var deployment = new Deployment(servers, effective) { DataCentres = dataCentres, AcknowledgesWrites = AcknowledgesWrites };
        Deploy(deployment);
        return deployment;
    }

    /// <summary>Names of its processes when it has so many servers.</summary>
    public IReadOnlyList<string> ProcessNames(int servers)
    {
        var deployment = new Deployment(servers, new SettingValues(Settings));
        Deploy(deployment);
        return [.. deployment.Placements.Select(static placement => placement.Name)];
    }
}

/// <summary>A way of running a system.</summary>
/// <param name="Title">In a few words.</param>
/// <param name="Changes">Settings that differ from the defaults.</param>
internal sealed record Variation(string Title, IReadOnlyDictionary<string, string> Changes)
{
    /// <summary>With pairs of a setting and its value.</summary>
    public static Variation Of(string title, params (string Name, string Value)[] changes) =>
        new(title, changes.ToDictionary(static change => change.Name, static change => change.Value));
}
