// A silo of Orleans that keeps everything shared in a cluster. Start it twice and kill one: the other one's alarms ring on. docs/client-integrations.md explains it.
//     dotnet run --project samples/Veche.Samples.Silo --Veche:Endpoints:0 http://127.0.0.1:2379 --Alarms tea,bread
//     dotnet run --project samples/Veche.Samples.Silo --Veche:Endpoints:0 http://127.0.0.1:2379 --Orleans:Endpoints:SiloPort 11112
//     --Orleans:Endpoints:GatewayPort 30001
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Veche.Samples.Silo;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
TimeSpan every = builder.Configuration.GetValue("Every", TimeSpan.FromMinutes(1));
builder.Services.AddVecheClient();
builder.UseOrleans(silo => silo
    .UseVecheClustering()
    .UseVecheReminderService()
    .UseVecheGrainDirectoryAsDefault()
    .Configure<ReminderOptions>(reminders => reminders.MinimumReminderPeriod = every));

using IHost host = builder.Build();
await host.StartAsync();
foreach (string name in builder.Configuration["Alarms"]?.Split(',') ?? [])
{
    await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IAlarm>(name).SetAsync(every);
}

await host.WaitForShutdownAsync();
