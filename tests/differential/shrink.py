"""Makes a failing list of operations shorter, by leaving out ever smaller parts of it."""


def shrink(plan, fails, attempts):
    """The shortest part of `plan` for which `fails` is true that is found with so many calls."""
    size = len(plan)
    while size > 1:
        size = (size + 1) // 2
        for start in reversed(range(0, len(plan), size)):
            if attempts <= 0:
                return plan
            attempts -= 1
            shorter = plan[:start] + plan[start + size:]
            if fails(shorter):
                plan = shorter
    return plan
