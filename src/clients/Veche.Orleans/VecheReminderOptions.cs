namespace Veche.Orleans;

/// <summary>Where reminders are kept.</summary>
public sealed class VecheReminderOptions
{
    /// <summary>
    /// The key prefix; the ID of the Orleans service follows, so reminders outlive an Orleans cluster. Default <c>orleans-reminders/</c>.
    /// </summary>
    public string Prefix { get; set; } = "orleans-reminders/";

    /// <summary>The service key of the client, as passed to <c>AddKeyedVecheClient</c>; null for the default client.</summary>
    public string? Client { get; set; }
}
