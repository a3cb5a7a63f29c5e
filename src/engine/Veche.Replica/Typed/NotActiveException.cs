namespace Veche.Replica;

/// <summary>A command uses a name, a property or a value that not all members have yet. It was not proposed.</summary>
/// <param name="name">What is not active, such as <c>deposit.Bonus</c>.</param>
public sealed class NotActiveException(string name) : InvalidOperationException(
    $"{(name == Capabilities.StringKeys ? "a string as idempotency key" : $"'{name}'")} is not active yet: that takes new code at every member");
