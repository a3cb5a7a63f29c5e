namespace Veche.Lab.Worlds;

/// <summary>A machine: what has power, a disk and a clock, and what a cut of the network separates from others.</summary>
internal sealed class Site(int number, int dataCentre)
{
    /// <summary>From 1.</summary>
    public int Number { get; } = number;

    /// <summary>From 1; 0 for a machine without a server.</summary>
    public int DataCentre { get; } = dataCentre;

    public bool HasPower { get; set; } = true;

    /// <summary>How much its time of day is ahead.</summary>
    public long ClockOffsetNs { get; set; }

    /// <summary>How much longer than usual its disk takes for a sync.</summary>
    public long ExtraSyncNs { get; set; }
}
