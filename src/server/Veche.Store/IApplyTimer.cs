using Veche.Api.Commands;

namespace Veche.Store;

/// <summary>
/// Is told when the store begins and ends applying a command, to measure it: the store itself has no clock. Called on the thread that applies.
/// </summary>
internal interface IApplyTimer
{
    /// <summary>The next command is applied from here on.</summary>
    void Begins();

    /// <summary>It was.</summary>
    /// <param name="command">What.</param>
    /// <param name="succeeded">False when it was refused.</param>
    void Ended(Command command, bool succeeded);
}
