using Veche.Log;
using Veche.Server.Monitoring;
using Veche.Server.Options;

namespace Veche.Server.Upkeep;

/// <summary>How full the volumes of the data and of the log are. They are asked at each scrape, since a volume can be expanded.</summary>
internal static class VolumeMetrics
{
    public static void Export(MetricRegistry make, ServerOptions options)
    {
        if (options.Memory)
        {
            return;
        }

        Gauge size = make.CreateGauge("veche_volume_size_bytes", "The size of the volume of the data, or of the log. NaN when unknown.", "volume");
        Gauge free = make.CreateGauge("veche_volume_free_bytes", "Bytes that are free on that volume. NaN when unknown.", "volume");
        make.AddBeforeCollectCallback(() => Set("data", options.DataDirectory));
        if (options.WalDirectory is { } log)
        {
            make.AddBeforeCollectCallback(() => Set("log", log));
        }

        void Set(string volume, string directory)
        {
            (double sizeBytes, double freeBytes) = Measure(directory);
            size.WithLabels(volume).Set(sizeBytes);
            free.WithLabels(volume).Set(freeBytes);
        }
    }

    private static (double Size, double Free) Measure(string directory)
    {
        try
        {
            return (Volume.TotalBytes(directory), Volume.FreeBytes(directory));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return (double.NaN, double.NaN);
        }
    }
}
