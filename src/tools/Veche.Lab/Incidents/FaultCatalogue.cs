using Veche.Lab.Comparing;
using Veche.Lab.Incidents.Lessons;
using Veche.Lab.Scripts;
using Veche.Lab.Systems;

namespace Veche.Lab.Incidents;

/// <summary>Everything that <c>--fault</c> can name: the drawn faults, and the script of every lesson and incident, which any system can be run under.</summary>
internal static class FaultCatalogue
{
    /// <summary>Lessons and incidents that have a script of their own.</summary>
    internal static IReadOnlyList<Incident> Scripted { get; } = [.. LessonCatalogue.All.Concat(IncidentCatalogue.All).Where(static known => known.Fault is null)];

    /// <summary>The script of a fault.</summary>
    /// <param name="name">A drawn fault, a lesson or an incident.</param>
    /// <param name="seed">What a fault is drawn from.</param>
    /// <param name="system">What it is for.</param>
    /// <param name="servers">How many servers there are.</param>
    /// <param name="dataCentres">How many data centres they stand in.</param>
    /// <exception cref="LabException">There is none of this name, or it names a process or a setting that the system does not have.</exception>
    public static Script Find(string name, ulong seed, LabSystem system, int servers, int dataCentres)
    {
        if (NeedsDataCentres(name) && dataCentres < 2)
        {
            throw new LabException($"the fault '{name}' needs --data-centres 2 or more");
        }

        Incident? incident = LessonCatalogue.All.Concat(IncidentCatalogue.All).FirstOrDefault(known => known.Name == name);
        if (incident is not { Fault: null })
        {
            return DrawnFaults.Draw(incident?.Fault ?? name, seed, servers);
        }

        Script script = ScriptReader.Read(name, incident.Script, system.ProcessNames(servers), servers);
        script.Check(system.With([]));
        return script with { IsBuiltIn = true };
    }

    /// <summary>The drawn faults among those of a kind of data.</summary>
    public static IEnumerable<string> Drawn(DataKind data, int dataCentres) =>
        data.Faults.Where(fault => Script.Faults.Any(known => known.Key == fault) && (dataCentres > 1 || !NeedsDataCentres(fault)));

    private static bool NeedsDataCentres(string name) => name is "site" or "site-cut" || Scripted.Any(known => known.Name == name && known.DataCentres > 1);
}
