namespace Veche.Checking.Models;

/// <summary>What a recorded history is a history of.</summary>
internal enum HistoryModel
{
    /// <summary>A value under each key that is read and written.</summary>
    Register,

    /// <summary>The same, with compare-and-set.</summary>
    CasRegister,

    /// <summary>A text under each key that is read, set and appended to; an absent key reads null or the empty text.</summary>
    KeyValue,

    /// <summary>A list under each key that transactions read and append to; judged for strict serializability.</summary>
    ListAppend,

    /// <summary>A set under each key, empty at the start, that is added to and read as a whole.</summary>
    Set,

    /// <summary>A lock under each key, free at the start, that is acquired and released. Any process may release it.</summary>
    Mutex,
}
