namespace Veche.Lab.Scripts;

/// <summary>A step of a script that did not run, or not as it was written.</summary>
/// <param name="Line">Its line in the script, from 1.</param>
/// <param name="Step">Its text.</param>
/// <param name="Reason">What happened instead.</param>
/// <param name="IsSkipped">True when it did not run: the run then says nothing about the situation that the script describes.</param>
internal sealed record StepWarning(int Line, string Step, string Reason, bool IsSkipped);
