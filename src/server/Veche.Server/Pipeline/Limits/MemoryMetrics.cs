using Veche.Server.Monitoring;

namespace Veche.Server.Limits;

/// <summary>Shows the memory budget by use.</summary>
internal static class MemoryMetrics
{
    public static void Add(MemberContext member, ClientMemory clients)
    {
        MetricRegistry metrics = member.Meters.Registry;
        MemoryBudget budget = member.Budget;
        Gauge used = metrics.CreateGauge("veche_memory_bytes", "Bytes that clients make the member hold, by use.", "use");
        Gauge limit = metrics.CreateGauge("veche_memory_limit_bytes", "The share of each use in the member's memory budget.", "use");
        Gauge waiting = metrics.CreateGauge("veche_memory_waiting", "Calls that wait for the member's memory, by use.", "use");
        Use("connections", () => clients.MaxHeldBytes, () => clients.HeldBytes - member.StateMemory.WatchBytes);
        Use("backups", () => budget.BackupBytes, () => member.Backups.Bytes);
        Use("tls", () => budget[Share.Tls], () => Math.Min(clients.TlsBytes, budget[Share.Tls]));
        Use("requests", () => clients.MaxWorkBytes, () => clients.Requests.Bytes);
        Use("responses", () => clients.MaxWorkBytes + budget.MaxWholeResponseBytes, () => clients.Responses.Bytes + clients.LargeResponses.Bytes);
        Use("buffers", () => clients.MaxBufferedBytes, () => clients.BufferedBytes);
        Use("writes", () => budget.WriteBytes * 3 / 2, () => member.WriteMemory.Bytes + member.WideWriteMemory.Bytes);
        Use("events", () => budget[Share.Events], () => member.Watches.Memory.Bytes);
        Use("watches", () => clients.MaxHeldBytes, () => member.StateMemory.WatchBytes);
        Use("leases", () => budget.StateBytes, () => member.StateMemory.LeaseBytes);
        Use("users", () => member.StateMemory.MaxUserBytes, () => member.StateMemory.UserBytes);

        // These follow from the writes of all members, and refuse no client themselves.
        Follow(used.WithLabels("log"), () => member.Metrics.ReadMemory().Log);
        Follow(used.WithLabels("peers"), () => member.Metrics.ReadMemory().Peers);
        Follow(used.WithLabels("store"), () => member.Store.WriteMemoryBytes);
        Follow(waiting.WithLabels("responses"), () => clients.Responses.Waiters);
        Follow(waiting.WithLabels("requests"), () => clients.Requests.Waiters);
        Follow(waiting.WithLabels("writes"), () => member.WriteMemory.Waiters + member.WideWriteMemory.Waiters);
        Follow(
            metrics.CreateGauge("veche_heap_live_bytes", "Bytes that survived the last full garbage collection."),
            static () => GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes);

        Follow(metrics.CreateGauge("veche_scratch_bytes", "Bytes of requests and responses that wait for clients in scratch files."), () => clients.ScratchBytes);
        metrics.CreateGauge("veche_client_memory_limit_bytes", "Bytes that all client connections together may hold.")
            .Set(Math.Min(budget[Share.Clients], clients.MaxHeldBytes + budget.TransitBytes));
        Follow(
            metrics.CreateGauge("veche_client_memory_bytes", "Bytes that client connections hold in calls, requests and unread responses."),
            () => clients.HeldBytes + clients.TransitBytes);
        Follow(
            metrics.CreateGauge("veche_large_responses_waiting", "Calls that wait for their turn to make a large whole response."),
            () => clients.LargeResponses.Waiters);

        void Use(string name, Func<long> readLimit, Func<long> read)
        {
            Follow(limit.WithLabels(name), readLimit);
            Follow(used.WithLabels(name), read);
        }

        void Follow(Gauge gauge, Func<long> read) => metrics.AddBeforeCollectCallback(() => gauge.Set(read()));
    }
}
