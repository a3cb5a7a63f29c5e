namespace Veche.Embedding;

/// <summary>
/// Where a state machine keeps files of its own. A constructor that asks for it gets <c>state</c> in its member's <see cref="ReplicaSettings.DataDirectory"/>.
/// </summary>
/// <param name="path">It need not exist yet.</param>
public sealed class StateDirectory(string path)
{
    /// <summary>The full path.</summary>
    public string Path { get; } = System.IO.Path.GetFullPath(path);

    /// <summary>For a test, which passes a path.</summary>
    public static implicit operator StateDirectory(string path) => new(path);

    /// <summary>A member without a directory takes one from the services, as a test's cluster provides it.</summary>
    internal static StateDirectory Of(ReplicaSettings settings, IServiceProvider services) => settings.DataDirectory is { } data && !settings.InMemory
        ? new StateDirectory(System.IO.Path.Combine(data, "state"))
        : services.GetService(typeof(StateDirectory)) as StateDirectory
            ?? throw new InvalidOperationException("This state machine keeps files, so its member cannot be InMemory. Set DataDirectory.");
}
