module example.org/course/tinykv

go 1.13
