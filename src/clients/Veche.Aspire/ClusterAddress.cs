using System.Data.Common;
using Veche.Extensions;

namespace Veche.Aspire;

/// <summary>What a connection string says.</summary>
internal static class ClusterAddress
{
    private static readonly string[] Words = ["Endpoints", "User", "Password"];

    /// <param name="settings">Takes what it says.</param>
    /// <param name="connectionString">URLs, or words with values.</param>
    /// <param name="place">Where the connection string stands, for whoever has to correct it. The string itself may have a
    /// password, and is never shown.</param>
    public static void Read(VecheClientSettings settings, string connectionString, string place)
    {
        if (!connectionString.Contains('=', StringComparison.Ordinal))
        {
            settings.Endpoints = Split(connectionString);
            return;
        }

        var said = new DbConnectionStringBuilder();
        try
        {
            said.ConnectionString = connectionString;
        }
        catch (ArgumentException)
        {
            // What it says may have the password in it.
            throw new InvalidOperationException($"{place} cannot be read. {Form}");
        }

        if (said.Keys.Cast<string>().FirstOrDefault(static word => !Words.Contains(word, StringComparer.OrdinalIgnoreCase)) is { } unknown)
        {
            throw new InvalidOperationException($"{place} has '{unknown}', which the client of Veche does not know. {Form}");
        }

        settings.Endpoints = said.TryGetValue("Endpoints", out object? endpoints) ? Split((string)endpoints) : settings.Endpoints;
        settings.User = said.TryGetValue("User", out object? user) ? (string)user : settings.User;
        settings.Password = said.TryGetValue("Password", out object? password) ? (string)password : settings.Password;
    }

    private static string Form => "Write it as http://10.0.0.1:2379,http://10.0.0.2:2379 or as Endpoints=http://10.0.0.1:2379;User=shop;Password=….";

    private static string[] Split(string endpoints) => endpoints.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
}
