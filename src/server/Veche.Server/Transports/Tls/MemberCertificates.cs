using Veche.Api.Members;
using Veche.Server.Monitoring;
using Veche.Server.Options;

namespace Veche.Server.Tls;

/// <summary>The certificates that a member uses now, and how long they are valid. Every question reloads files that have changed.</summary>
/// <param name="options">Names the files.</param>
/// <param name="reloadFailed">Told why changed files are not used.</param>
/// <exception cref="ServerStartException">A file cannot be read or is no certificate.</exception>
internal sealed class MemberCertificates(ServerOptions options, Action<string>? reloadFailed)
{
    /// <summary>Null without TLS for clients.</summary>
    public TlsSource? Client { get; } = options.ClientTls is { } files ? new TlsSource(files, string.Empty, reloadFailed) : null;

    /// <summary>Null without TLS between members.</summary>
    public TlsSource? Peer { get; } = options.PeerTls is { } files ? new TlsSource(files, "peer-", reloadFailed) : null;

    private IEnumerable<TlsSource> Sources => new[] { Client, Peer }.OfType<TlsSource>();

    /// <summary>One view for each file. A failed reload shows at the member's own certificate, unless that has expired or is not valid yet.</summary>
    public List<CertificateView> At(DateTimeOffset now)
    {
        List<CertificateView> views = [];
        foreach (TlsSource source in Sources)
        {
            List<CertificateView> ofSource = [.. source.Current.Validities(now).Select(validity => validity.At(now))];
            if (source.ReloadHasFailed && ofSource[0] is { State: CertificateState.Valid or CertificateState.ExpiresSoon } own)
            {
                own.State = CertificateState.ReloadFailed;
                own.Problem = $"the changed {source.Side} TLS files cannot be loaded, so a restart would fail; the certificate in use expires on "
                    + CertificateValidity.Text(DateTimeOffset.FromUnixTimeMilliseconds(own.NotAfterMs));
            }

            views.AddRange(ofSource);
        }

        return views;
    }

    public void Export(MetricRegistry make)
    {
        Gauge notAfter = make.CreateGauge(
            "veche_certificate_not_after_timestamp_seconds", "When the first certificate in the file of this setting expires.", "setting");
        Gauge notBefore = make.CreateGauge(
            "veche_certificate_not_before_timestamp_seconds", "When the last certificate in the file of this setting becomes valid.", "setting");
        Gauge reloadHasFailed = make.CreateGauge(
            "veche_certificate_reload_failed", "Whether changed TLS files cannot be loaded, and the earlier ones are still in use. 1 is yes, 0 is no.", "side");
        make.AddBeforeCollectCallback(() =>
        {
            foreach (TlsSource source in Sources)
            {
                foreach (CertificateValidity validity in source.Current.Validities(DateTimeOffset.UtcNow))
                {
                    notAfter.WithLabels(validity.Setting).Set(validity.NotAfter.ToUnixTimeSeconds());
                    notBefore.WithLabels(validity.Setting).Set(validity.NotBefore.ToUnixTimeSeconds());
                }

                reloadHasFailed.WithLabels(source.Side).Set(source.ReloadHasFailed ? 1 : 0);
            }
        });
    }
}
