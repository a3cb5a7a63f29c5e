namespace Veche.Lab;

/// <summary>The laboratory was asked for something that there is not. The message says what, and what there is.</summary>
internal sealed class LabException(string message) : Exception(message);
