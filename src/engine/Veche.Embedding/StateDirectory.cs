namespace Veche.Embedding;

/// <summary>
/// The directory for a state machine's own files. Dependency injection supplies <c>state</c> in the member's <see cref="ReplicaSettings.DataDirectory"/>.
/// </summary>
/// <param name="path">The directory; it need not exist yet.</param>
public sealed class StateDirectory(string path)
{
    /// <summary>The full path.</summary>
    public string Path { get; } = System.IO.Path.GetFullPath(path);

    /// <summary>Converts a path, for tests.</summary>
    public static implicit operator StateDirectory(string path) => new(path);

    /// <summary>A member without a directory takes one from the services, as a test's cluster provides it.</summary>
    internal static StateDirectory Of(ReplicaSettings settings, IServiceProvider services) => settings.DataDirectory is { } data && !settings.InMemory
        ? new StateDirectory(System.IO.Path.Combine(data, "state"))
        : services.GetService(typeof(StateDirectory)) as StateDirectory
            ?? throw new InvalidOperationException("This state machine keeps files, so its member cannot be InMemory. Set DataDirectory.");
}
