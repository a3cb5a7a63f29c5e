using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Veche.Aspire.Hosting;

/// <summary>Says what the orchestrator starts for each member: a process, or a container.</summary>
internal static class MemberResources
{
    private const int ClientPort = 2379;
    private const int PeerPort = 2380;

    public static void Add(IResourceBuilder<VecheResource> cluster, VecheClusterOptions options, int number)
    {
        IDistributedApplicationBuilder builder = cluster.ApplicationBuilder;
        string name = $"{cluster.Resource.Name}-{VecheResource.NameOf(number)}";
        string? data = options.DataDirectory is null
            ? null
            : Path.GetFullPath(Path.Combine(builder.AppHostDirectory, options.DataDirectory, VecheResource.NameOf(number)));
        int? port = options.Port + (2 * (number - 1));
        if (options.Image is { } image)
        {
            IResourceBuilder<ContainerResource> container = builder.AddContainer(name, image)
                .WithHttpEndpoint(port, ClientPort, VecheResource.ClientEndpoint)
                .WithHttpEndpoint(port + 1, PeerPort, VecheResource.PeerEndpoint);
            Describe(container, cluster, number, "0.0.0.0", data);
        }
        else
        {
            // The orchestrator listens on the port that others see, and chooses the one behind it.
            IResourceBuilder<ExecutableResource> process = builder.AddExecutable(name, options.Program, builder.AppHostDirectory, [.. options.ProgramArguments])
                .WithHttpEndpoint(port, name: VecheResource.ClientEndpoint)
                .WithHttpEndpoint(port + 1, name: VecheResource.PeerEndpoint);
            Describe(process, cluster, number, "127.0.0.1", data);
        }
    }

    private static void Describe<T>(IResourceBuilder<T> member, IResourceBuilder<VecheResource> cluster, int number, string listen, string? data)
        where T : IResourceWithEndpoints, IResourceWithArgs
    {
        EndpointReference client = member.GetEndpoint(VecheResource.ClientEndpoint);
        EndpointReference peer = member.GetEndpoint(VecheResource.PeerEndpoint);
        cluster.Resource.Add(member.Resource);
        member.WithArgs(context =>
        {
            object[] arguments =
            [
                "serve",
                "--name", VecheResource.NameOf(number),
                "--listen-client-urls", ReferenceExpression.Create($"http://{listen}:{client.Property(EndpointProperty.TargetPort)}"),
                "--advertise-client-urls", client,
                "--listen-peer-urls", ReferenceExpression.Create($"http://{listen}:{peer.Property(EndpointProperty.TargetPort)}"),
                "--initial-advertise-peer-urls", peer,
                "--initial-cluster", cluster.Resource.InitialCluster,
                "--initial-cluster-token", cluster.Resource.Name,
                "--log-outputs", "stdout",
                .. data is null ? (object[])["--memory"] : ["--data-dir", data],
            ];
            foreach (object argument in arguments)
            {
                context.Args.Add(argument);
            }
        });
        member.WithParentRelationship(cluster).ExcludeFromManifest();
    }
}
