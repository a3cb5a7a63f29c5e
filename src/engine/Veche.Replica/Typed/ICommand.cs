namespace Veche.Replica;

/// <summary>A command of a <see cref="TypedStateMachine"/>. Implement <see cref="ICommand{TResult}"/>, which names the type of the result.</summary>
public interface ICommand;

/// <summary>A command of a <see cref="TypedStateMachine"/>, usually a record.</summary>
/// <typeparam name="TResult">What its handler returns to the caller.</typeparam>
public interface ICommand<TResult> : ICommand;
