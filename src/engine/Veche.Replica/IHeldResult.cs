namespace Veche.Replica;

/// <summary>The result of a command that holds a view of the state. Its caller disposes of it; the host does if the caller does not get it.</summary>
internal interface IHeldResult : IDisposable;
