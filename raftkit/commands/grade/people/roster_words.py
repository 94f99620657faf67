"""The headings and cells by which a roster is understood, in the languages that raftkit knows."""

HEADINGS = {
    "id": (
        "id",
        "identifier",
        "sid",
        "student id",
        "user id",
        "orgdefinedid",
        "id number",
        "identifier number",
        "identifiant",
        "identificador",
    ),
    "login": ("sis login id", "username", "user name", "login", "login id", "github_username"),
    "email": ("email", "email address", "e-mail", "e-mail address", "e-mail-adresse"),
    "name": (
        "student",
        "name",
        "full name",
        "student name",
        "vollständiger name",
        "nombre completo",
        "nom complet",
    ),
    "first": ("first name", "firstname", "given name", "vorname", "nombre", "prénom"),
    "last": ("last name", "lastname", "surname", "family name", "nachname", "apellido(s)", "nom de famille"),
    "group": ("group", "gruppe", "grupo", "groupe", "groep", "gruppo", "grupa"),
    "grade": (
        "grade",
        "points",
        "score",
        "bewertung",
        "punkte",
        "note",
        "calificación",
        "nota",
        "cijfer",
        "ocena",
    ),
    "maximum": (
        "maximum grade",
        "max grade",
        "maximum points",
        "beste bewertung",
        "bestwertung",
        "höchstbewertung",
    ),
}
"""Headings, in small letters, of what is read; a column that is not among them is found by its cells."""
STATUS = (
    "status",
    "statut",
    "estado",
    "estatus",
    "estat",
    "stato",
    "durum",
    "статус",
    "ステータス",
    "状态",
    "상태",
)
DUE_DATE = ("due date", "fälligkeitsdatum")
NO = ("no", "nein", "non", "nee", "não", "nie", "nej", "hayır", "нет", "否", "아니오")
NO_MARK = ("-", "needs grading", "in progress")
"""What Moodle's and Blackboard's gradebooks have in place of an empty cell."""
NOT_PEOPLE = ("points possible", "student, test", "test student", "manual posting")
