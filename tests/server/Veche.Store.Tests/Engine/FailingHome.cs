using Veche.Store.Engine;

namespace Veche.Store.Tests.Engine;

/// <summary>Where a store finds a <see cref="FailingEngine"/>, and one that does not fail for the state that takes its place.</summary>
internal sealed class FailingHome : IStoreHome
{
    public FailingEngine Engine { get; } = new();

    public bool AwaitsState => false;

    public IKeyValueEngine OpenEngine() => Engine;

    public (IKeyValueEngine Engine, Action MakeCurrent) CreateSuccessor() => (new MemoryEngine(), static () => { });

    public void MarkDamaged() => throw new NotSupportedException();
}
